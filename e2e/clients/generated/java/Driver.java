import java.io.*;
import java.lang.reflect.*;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import org.openapitools.client.*;
import org.openapitools.jackson.nullable.JsonNullable;

/** Calls the generated methods by name. ../driver.ts describes the lines that it reads and writes. */
public class Driver {
  public record Connection(String url, String bic, String tls) {}

  public record Call(
      int id, Connection connection, String tag, String operation, Map<String, Object> parameters, Map<String, String> types) {}

  private static final String MODELS = "org.openapitools.client.model.";
  private static final Map<Connection, ApiClient> clients = new ConcurrentHashMap<>();

  public static void main(String[] args) throws Exception {
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    var output = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    var threads = java.util.concurrent.Executors.newCachedThreadPool();
    for (String line; (line = input.readLine()) != null; ) {
      var call = Library.parse(line, Call.class);
      threads.submit(() -> {
        try {
          output.println(Library.write(List.of(call.id, invoke(call))));
        } catch (Throwable error) {
          output.println(Library.write(List.of(call.id, Map.of("status", 0, "type", "failure", "value", error.toString()))));
        }
        return null;
      });
    }
    System.exit(0);
  }

  private static Map<String, Object> invoke(Call call) throws Throwable {
    if (!clients.containsKey(call.connection)) clients.put(call.connection, Library.connect(call.connection));
    var apiClass = Class.forName("org.openapitools.client.api." + call.tag + "Api");
    var api = apiClass.getConstructor(ApiClient.class).newInstance(clients.get(call.connection));
    var method = Arrays.stream(apiClass.getMethods())
        .filter(each -> each.getName().equals(call.operation + "WithHttpInfo"))
        .min(Comparator.comparingInt(Method::getParameterCount))
        .orElseThrow(() -> new NoSuchMethodException(call.operation));
    var arguments = new ArrayList<Object>();
    for (var parameter : method.getParameters()) {
      var hyphenated = parameter.getName().replaceAll("[A-Z]", "-$0").toLowerCase();
      var value = call.parameters.getOrDefault(parameter.getName(), call.parameters.get(hyphenated));
      arguments.add(value == null ? null : Library.parse(Library.write(value), parameter.getType()));
    }
    try {
      var response = (ApiResponse<?>) method.invoke(api, arguments.toArray());
      return describe(response.getStatusCode(), response.getData());
    } catch (InvocationTargetException thrown) {
      if (!(thrown.getCause() instanceof ApiException error) || error.getCode() == 0) throw thrown.getCause();
      var type = call.types.get(String.valueOf(error.getCode()));
      return describe(error.getCode(), type == null ? null : Library.parse(error.getResponseBody(), Class.forName(MODELS + type)));
    }
  }

  private static Map<String, Object> describe(int status, Object result) throws Exception {
    if (result instanceof File file) {
      result = Files.readAllBytes(file.toPath());
      Files.delete(file.toPath());
    }
    if (result == null) result = new byte[0];
    if (result instanceof String text) result = text.getBytes(StandardCharsets.UTF_8);
    if (result instanceof byte[] bytes)
      return Map.of("status", status, "type", "bytes", "value", Base64.getEncoder().encodeToString(bytes));
    return Map.of("status", status, "type", result.getClass().getSimpleName(), "value", declaredFields(result));
  }

  private static Object declaredFields(Object value) throws Exception {
    if (value instanceof JsonNullable<?> nullable) return nullable.orElse(null);
    if (value instanceof List<?> list) {
      var items = new ArrayList<Object>();
      for (var item : list) items.add(declaredFields(item));
      return items;
    }
    if (value == null || value instanceof Enum || !value.getClass().getName().startsWith(MODELS)) return value;
    var fields = new HashMap<String, Object>();
    for (var field : value.getClass().getDeclaredFields()) {
      if (Modifier.isStatic(field.getModifiers()) || field.getName().equals("additionalProperties")) continue;
      field.setAccessible(true);
      fields.put(field.getName(), declaredFields(field.get(value)));
    }
    return fields;
  }
}
