package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A bucket for backups or shared file systems, or a share for backups. Its Secrets are in the
 * operator's namespace.
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value = "!has(self.caSecret) || (has(self.endpoint) && self.endpoint.startsWith('https://'))",
    message = "caSecret needs an endpoint that starts with https://")
@ValidationRule(
    value =
        "!has(self.kmsKeyId) || !has(self.serverSideEncryption) || self.serverSideEncryption != 'AES256'",
    message = "kmsKeyId can't be used with AES256")
@ValidationRule(
    value =
        "has(self.claim) ? !has(self.endpoint) && !has(self.bucket) : has(self.endpoint) && has(self.bucket)",
    message = "give either endpoint and bucket, or claim")
@ValidationRule(
    value =
        "!has(self.claim) || !(has(self.credentialsSecret) || has(self.serverSideEncryption) || has(self.kmsKeyId) || (has(self.use) && self.use != 'Backups'))",
    message =
        "a store with a claim is only for Backups, and has no credentials or server-side encryption")
public record ObjectStoreSpec(
    @JsonPropertyDescription("The name for the StorageClass parameter objectStore.")
        @Required
        @Size(max = 63)
        @Pattern("^[a-z0-9]([-a-z0-9]*[a-z0-9])?$")
        @ValidationRule(
            value = "!self.startsWith('" + ObjectStoreSpec.REMOVED + "')",
            message = "names that start with " + ObjectStoreSpec.REMOVED + " are reserved")
        String name,
    @JsonPropertyDescription("The S3 server, as http://HOST[:PORT] or https://HOST[:PORT].")
        @Size(max = 270)
        @Pattern(Forms.SERVER_URL)
        @Nullable String endpoint,
    @JsonPropertyDescription("The bucket, which must exist.")
        @Size(max = 63)
        @Pattern("^[A-Za-z0-9][-A-Za-z0-9_.]*$")
        @Nullable String bucket,
    @JsonPropertyDescription("The folder in the bucket or on the claim that holds all objects.")
        @Size(max = 255)
        @Pattern("^/?([-A-Za-z0-9_.=]+/)*[-A-Za-z0-9_.=]*$")
        @ValidationRule(
            value = "!self.matches('(^|/)[.][.]?(/|$)')",
            message = "a prefix can't contain . or .. as a folder")
        @Nullable String prefix,
    @JsonPropertyDescription(
            "The region for signatures. Defaults to the region in an Amazon host name, then to AWS_REGION in the pods, and then to us-east-1.")
        @Pattern("^[-A-Za-z0-9_]{1,63}$")
        @Nullable String region,
    @JsonPropertyDescription("Whether requests name the bucket in the path or in the host name.")
        @Default("Path")
        Style style,
    @JsonPropertyDescription(
            "A Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and optionally AWS_SESSION_TOKEN. Without it, the pods' AWS_* variables apply.")
        @Pattern(Forms.OBJECT_NAME)
        @Nullable String credentialsSecret,
    @JsonPropertyDescription("A Secret whose ca.crt verifies the server.")
        @Pattern(Forms.OBJECT_NAME)
        @Nullable String caSecret,
    @JsonPropertyDescription(
            "The server-side encryption that uploads ask for: AES256, aws:kms or aws:kms:dsse.")
        @Pattern("^(AES256|aws:kms|aws:kms:dsse)$")
        @Size(max = 12)
        @Nullable String serverSideEncryption,
    @JsonPropertyDescription("The KMS key for server-side encryption. Alone, it implies aws:kms.")
        @Pattern("^[!-~]+$")
        @Size(max = 2048)
        @Nullable String kmsKeyId,
    @JsonPropertyDescription(
            "What the store is for. Every node gets the keys of a store for FileSystems or Both; only backup Jobs get those of a store for Backups. Defaults to Both.")
        @Nullable Use use,
    @JsonPropertyDescription(
            "The namespaces that may restore from the store, as names or patterns with *, ? and [a-z]. The operator's namespace always may. Defaults to all.")
        @Size(max = 256)
        @Nullable List<String> restoreNamespaces,
    @JsonPropertyDescription(
            "Instead of endpoint and bucket: a ReadWriteMany claim in the operator's namespace, such as an NFS share, on which the folder kurve-backups exists. It must not be a claim of Kurve's.")
        @Pattern(Forms.OBJECT_NAME)
        @Nullable String claim) {

  /** Begins the name of the operator's copy of a store that is no longer in the spec. */
  public static final String REMOVED = "removed-";

  public boolean servesBackups() {
    return use != Use.FileSystems;
  }

  public boolean servesFileSystems() {
    return use != Use.Backups && claim == null;
  }

  /** What a store may hold. */
  public enum Use {
    Backups,
    FileSystems,
    Both
  }

  /** Where a request names the bucket. */
  public enum Style {
    Path,
    Host
  }
}
