package io.kurve.mds.keystore;

import io.kurve.core.failure.KurveException;
import io.kurve.core.security.MasterKeyName;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The content of a file NAME.vault: lines of {@code setting=value}, and comments after {@code #}.
 *
 * @param authorities the content of the CA file, so that a changed file gives other settings
 */
record VaultSettings(
    URI address,
    String mount,
    String key,
    Optional<String> namespace,
    Optional<String> authorities,
    Login login) {
  private static final int MAX_FILE_BYTES = 1 << 20;
  private static final String ADDRESS = "address";
  private static final String MOUNT = "mount";
  private static final String KEY = "key";
  private static final String NAMESPACE = "namespace";
  private static final String CA_FILE = "ca-file";
  private static final String TOKEN_FILE = "token-file";
  private static final String ROLE = "kubernetes-role";
  private static final String LOGIN_MOUNT = "kubernetes-mount";
  private static final String ACCOUNT_FILE = "kubernetes-token-file";
  private static final List<String> NAMES =
      List.of(ADDRESS, MOUNT, KEY, NAMESPACE, CA_FILE, TOKEN_FILE, ROLE, LOGIN_MOUNT, ACCOUNT_FILE);
  private static final String SERVICE_ACCOUNT =
      "/var/run/secrets/kubernetes.io/serviceaccount/token";
  private static final Pattern VAULT_PATH = Pattern.compile("\\w[\\w.-]*(/\\w[\\w.-]*)*/?");
  private static final Pattern PRINTABLE = Pattern.compile("\\p{Print}+");

  /** How the MDS gets its token. */
  sealed interface Login {
    record TokenFile(Path file) implements Login {}

    record Kubernetes(String mount, String role, Path accountToken) implements Login {}
  }

  /**
   * No error repeats a value, because a token may have been pasted into the file.
   *
   * @throws KurveException KEY_UNAVAILABLE
   */
  static VaultSettings read(Path file, MasterKeyName name) throws IOException {
    Lines lines = Lines.parse(file);
    Optional<Path> caFile = lines.file(CA_FILE);
    return new VaultSettings(
        lines.address(),
        lines.vaultPath(MOUNT).orElse("transit"),
        lines.vaultPath(KEY).orElse(name.value()),
        lines.vaultPath(NAMESPACE),
        caFile.isEmpty() ? Optional.empty() : Optional.of(text(caFile.get())),
        lines.login());
  }

  /** Decodes any bytes, so that a binary file gets the same error as other wrong content. */
  static String text(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return new String(in.readNBytes(MAX_FILE_BYTES), StandardCharsets.ISO_8859_1);
    }
  }

  private record Lines(Path file, Map<String, String> values) {
    static Lines parse(Path file) throws IOException {
      Lines lines = new Lines(file, new HashMap<>());
      int number = 0;
      for (String line : text(file).lines().map(String::strip).toList()) {
        number++;
        if (!line.isEmpty() && !line.startsWith("#")) {
          lines.add(number, line);
        }
      }
      return lines;
    }

    private void add(int number, String line) {
      int separator = line.indexOf('=');
      String setting = line.substring(0, Math.max(0, separator)).strip();
      String value = line.substring(separator + 1).strip();
      if (!NAMES.contains(setting) || !PRINTABLE.matcher(value).matches()) {
        throw invalid(
            "line " + number + " is not a setting",
            "write SETTING=VALUE, with one of " + String.join(", ", NAMES));
      }
      if (values.put(setting, value) != null) {
        throw invalid(setting + " is set twice", "remove one of the lines");
      }
    }

    Optional<String> find(String setting) {
      return Optional.ofNullable(values.get(setting));
    }

    Optional<Path> file(String setting) {
      return find(setting).map(file::resolveSibling);
    }

    Optional<String> vaultPath(String setting) {
      Optional<String> value = find(setting);
      if (value.isPresent() && !VAULT_PATH.matcher(value.get()).matches()) {
        throw invalid(setting + " is not a name in Vault", "use letters, digits and . _ - /");
      }
      return value.map(path -> path.replaceFirst("/$", ""));
    }

    URI address() {
      String remedy = "write address=https://HOST:PORT";
      URI address;
      try {
        address = new URI(find(ADDRESS).orElse("").replaceFirst("/$", ""));
      } catch (URISyntaxException malformed) {
        throw invalid("the address is malformed", remedy);
      }
      String host = address.getHost();
      if (host == null
          || address.getPort() > 65_535
          || address.getUserInfo() != null
          || address.getQuery() != null
          || address.getFragment() != null) {
        throw invalid("the address is missing or malformed", remedy);
      }
      if (!"https".equals(address.getScheme())
          && !("http".equals(address.getScheme()) && isLoopback(host))) {
        throw invalid("the address would send data keys over the network without TLS", remedy);
      }
      return address;
    }

    private static boolean isLoopback(String host) {
      try {
        return host.equals("localhost") || InetAddress.ofLiteral(host).isLoopbackAddress();
      } catch (IllegalArgumentException hostName) {
        return false;
      }
    }

    Login login() {
      Optional<Path> token = file(TOKEN_FILE);
      Optional<String> role = find(ROLE);
      if (token.isPresent() == role.isPresent()) {
        throw invalid("the login is unclear", "set either " + TOKEN_FILE + " or " + ROLE);
      }
      return token.isPresent()
          ? new Login.TokenFile(token.get())
          : new Login.Kubernetes(
              vaultPath(LOGIN_MOUNT).orElse("kubernetes"),
              role.orElseThrow(),
              file(ACCOUNT_FILE).orElse(Path.of(SERVICE_ACCOUNT)));
    }

    private KurveException invalid(String why, String remedy) {
      return FolderKeyStore.unavailable(file + " is invalid: " + why, remedy);
    }
  }
}
