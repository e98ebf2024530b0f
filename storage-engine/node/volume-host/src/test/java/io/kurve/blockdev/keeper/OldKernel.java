package io.kurve.blockdev.keeper;

/** Kept descriptors as they are before Linux 6.9. */
public final class OldKernel {
  private OldKernel() {}

  public static KeptAttachment withoutResending(KeptAttachment kept) {
    KeptAttachment.KernelTerms terms = kept.kernel();
    return new KeptAttachment(
        kept.attachment(),
        kept.volume(),
        kept.device(),
        new KeptAttachment.KernelTerms(terms.maxBackground(), terms.maxWriteBytes(), false));
  }
}
