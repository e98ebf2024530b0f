package io.kurve.dist.process;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Headless Chromium, driven through chromedriver's WebDriver endpoints. */
final class Browser implements AutoCloseable {
  /** The only name that the browser can resolve. It stands for a site that rebinds to loopback. */
  static final String FOREIGN_HOST = "foreign.test";

  private static final Path SCREENSHOTS = Path.of("target/screenshots");
  private static final int MARGIN_PIXELS = 14;
  private static final Pattern PORT = Pattern.compile("started successfully on port (\\d+)\\.");

  private final ObjectMapper json = new ObjectMapper();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Shell.Running driver = Shell.start("chromedriver", "--port=0");
  private String session = "";

  Browser() throws Exception {
    try {
      Deadline.await("chromedriver listens", () -> port().find());
      String root = "http://127.0.0.1:" + port().results().findFirst().orElseThrow().group(1);
      session = root + "/session";
      Map<String, Object> wishes =
          Map.of(
              "goog:chromeOptions", Map.of("args", flags()),
              "goog:loggingPrefs", Map.of("browser", "SEVERE"),
              "timeouts", Map.of("script", Deadline.HANG.toMillis()));
      session +=
          "/"
              + post("", Map.of("capabilities", Map.of("alwaysMatch", wishes)))
                  .get("sessionId")
                  .asText();
    } catch (Exception | AssertionError failed) {
      endProcesses();
      throw failed;
    }
  }

  private Matcher port() throws IOException {
    return PORT.matcher(Files.readString(driver.out()));
  }

  private static List<String> flags() {
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--headless",
                "--disable-gpu",
                "--disable-dev-shm-usage",
                "--disable-background-networking",
                "--disable-component-update",
                "--no-proxy-server",
                "--hide-scrollbars",
                "--window-size=1440,1000",
                "--host-resolver-rules=MAP "
                    + FOREIGN_HOST
                    + " 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"));
    if (System.getProperty("user.name").equals("root")) {
      flags.add("--no-sandbox");
    }
    return flags;
  }

  void open(String url) throws Exception {
    post("/url", Map.of("url", url));
  }

  /** Evaluates a JavaScript expression in the page. */
  JsonNode evaluate(String expression) throws Exception {
    return post("/execute/sync", Map.of("script", "return " + expression, "args", List.of()));
  }

  /** The rendered text of each element that the CSS selector matches, with single blanks. */
  List<String> texts(String selector) throws Exception {
    List<String> texts = new ArrayList<>();
    evaluate(
            "[...document.querySelectorAll(%s)].map((one) => one.innerText)"
                .formatted(json.writeValueAsString(selector)))
        .forEach(text -> texts.add(text.asText().replaceAll("\\s+", " ").strip()));
    return texts;
  }

  String text(String selector) throws Exception {
    return String.join("\n", texts(selector));
  }

  void awaitText(String selector, String part) throws Exception {
    try {
      Deadline.await(selector + " shows '" + part + "'", () -> text(selector).contains(part));
    } catch (AssertionError late) {
      throw new AssertionError("the page shows: " + text("body") + "\n" + errors(), late);
    }
  }

  void click(String selector) throws Exception {
    post(element(selector) + "/click", Map.of());
  }

  /** Replaces the field's content, as a user would: Ctrl-A, Backspace, and the text's keys. */
  void type(String selector, String text) throws Exception {
    post(element(selector) + "/value", Map.of("text", "\uE009a\uE000\uE003" + text));
  }

  private String element(String selector) throws Exception {
    JsonNode found = post("/element", Map.of("using", "css selector", "value", selector));
    return "/element/" + found.elements().next().asText();
  }

  /** Script errors, failed requests and violations of the content policy since the last call. */
  List<String> errors() throws Exception {
    return post("/se/log", Map.of("type", "browser")).findValuesAsText("message");
  }

  void resize(int width, int height) throws Exception {
    devTools(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
  }

  /** As the operating system's setting: light or dark. */
  void prefer(String scheme) throws Exception {
    devTools(
        "Emulation.setEmulatedMedia",
        Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
  }

  /** Saves the whole page in dist/target/screenshots, for people to look at. */
  void screenshot(String name) throws Exception {
    screenshotDownTo("body", name);
  }

  void screenshotDownTo(String selector, String name) throws Exception {
    evaluate("scrollTo(0, 0)");
    JsonNode box =
        evaluate("document.querySelector('%s').getBoundingClientRect()".formatted(selector));
    Map<String, Integer> clip =
        Map.of(
            "x",
            0,
            "y",
            0,
            "width",
            evaluate("innerWidth").asInt(),
            "height",
            box.get("bottom").asInt() + MARGIN_PIXELS,
            "scale",
            1);
    JsonNode picture =
        devTools("Page.captureScreenshot", Map.of("captureBeyondViewport", true, "clip", clip));
    Files.write(
        Files.createDirectories(SCREENSHOTS).resolve(name + ".png"),
        Base64.getDecoder().decode(picture.get("data").asText()));
  }

  private JsonNode devTools(String command, Map<String, Object> parameters) throws Exception {
    return post("/goog/cdp/execute", Map.of("cmd", command, "params", parameters));
  }

  private JsonNode post(String path, Map<String, ?> body) throws IOException, InterruptedException {
    return send(request(path).POST(BodyPublishers.ofString(json.writeValueAsString(body))));
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create(session + path)).timeout(Deadline.HANG);
  }

  private JsonNode send(HttpRequest.Builder request) throws IOException, InterruptedException {
    HttpResponse<String> response =
        http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    JsonNode value = json.readTree(response.body()).path("value");
    if (response.statusCode() != 200) {
      throw new AssertionError(response.uri() + ": " + value.path("message").asText());
    }
    return value;
  }

  @Override
  public void close() throws IOException, InterruptedException {
    try {
      send(request("").DELETE());
    } finally {
      endProcesses();
    }
  }

  private void endProcesses() throws IOException, InterruptedException {
    driver.process().descendants().forEach(ProcessHandle::destroyForcibly);
    Shell.end(driver);
    http.close();
  }
}
