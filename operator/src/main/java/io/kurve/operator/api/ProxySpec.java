package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The HTTP proxy through which a cluster's pods reach S3. */
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value = "has(self.url) != has(self.urlSecret)",
    message = "set either url or urlSecret")
public record ProxySpec(
    @JsonPropertyDescription(
            "The proxy, as http://HOST:PORT. Use urlSecret if it needs a password.")
        @Size(max = 270)
        @Pattern(Forms.SERVER_URL)
        @Nullable String url,
    @JsonPropertyDescription(
            "A Secret in the operator's namespace whose key url has http://USER:PASSWORD@HOST:PORT.")
        @Pattern(Forms.OBJECT_NAME)
        @Nullable String urlSecret,
    @JsonPropertyDescription(
            "Hosts and domains to reach directly, besides localhost and names that end in .svc or .cluster.local.")
        @Nullable List<String> noProxy) {}
