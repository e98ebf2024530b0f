package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import org.jspecify.annotations.Nullable;

/** A key that wraps the keys of encrypted volumes. Its Secrets are in the operator's namespace. */
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value = "has(self.secret) != has(self.vault)",
    message = "set exactly one of secret and vault")
public record MasterKeySpec(
    @JsonPropertyDescription("The name for the StorageClass parameter masterKey.")
        @Required
        @Size(max = 63)
        @Pattern(Forms.SHORT_NAME)
        String name,
    @JsonPropertyDescription(
            "A Secret with the key's versions NAME.1, NAME.2 and so on, of 64 hexadecimal digits each. The operator never changes or deletes it.")
        @Pattern(Forms.OBJECT_NAME)
        @Nullable String secret,
    @JsonPropertyDescription("A key in the transit engine of Vault or OpenBao.")
        @Nullable Vault vault) {

  private static final String PATH = "^[-A-Za-z0-9_]+([./][-A-Za-z0-9_]+)*$";

  /** Where a transit key is, and how the MDS logs in. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  @ValidationRule(
      value = "has(self.role) != has(self.tokenSecret)",
      message = "set exactly one of role and tokenSecret")
  @ValidationRule(value = "!has(self.audience) || has(self.role)", message = "audience needs role")
  public record Vault(
      @JsonPropertyDescription("The server, as https://HOST[:PORT].")
          @Required
          @Pattern(Forms.SERVER_URL)
          String address,
      @JsonPropertyDescription("The transit key. Defaults to the master key's name.") @Pattern(PATH)
          @Nullable String key,
      @JsonPropertyDescription("The path of the transit engine. Defaults to transit.")
          @Pattern(PATH)
          @Nullable String mount,
      @JsonPropertyDescription("The Vault namespace.") @Pattern(PATH) @Nullable String namespace,
      @JsonPropertyDescription("A Secret whose ca.crt verifies the server.")
          @Pattern(Forms.OBJECT_NAME)
          @Nullable String caSecret,
      @JsonPropertyDescription(
              "The role for Kubernetes authentication. Bind it to the ServiceAccount kurve-mds and the audience.")
          @Pattern(PATH)
          @Nullable String role,
      @JsonPropertyDescription("The path of Kubernetes authentication. Defaults to kubernetes.")
          @Pattern(PATH)
          @Nullable String authMount,
      @JsonPropertyDescription("A Secret whose item token is a Vault token. The MDS renews it.")
          @Pattern(Forms.OBJECT_NAME)
          @Nullable String tokenSecret,
      @JsonPropertyDescription(
              "The audience of the ServiceAccount's token. Defaults to vault. The empty string selects the API server's own audience, which a Vault without a reviewer's token needs.")
          @Size(max = 253)
          @Nullable String audience) {}
}
