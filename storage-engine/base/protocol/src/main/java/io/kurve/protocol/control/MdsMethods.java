package io.kurve.protocol.control;

import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The table of the MDS's methods. Each service keeps its rows in a class of its own.
 *
 * <pre>
 *   client stub --> gRPC --> server binding --> leader check, metrics --> the leader's service
 *   Rpc.call                 bind               guard
 * </pre>
 */
public final class MdsMethods {
  private static final List<Service<?>> SERVICES =
      List.of(
          MetadataMethods.TABLE,
          VolumeMethods.TABLE,
          RegistryMethods.TABLE,
          InspectionMethods.TABLE,
          RecoveryMethods.TABLE,
          MaintenanceMethods.TABLE,
          ProvisioningMethods.TABLE,
          FileSystemMethods.TABLE,
          MetaserverMethods.TABLE,
          SnapshotMethods.TABLE,
          ScrubMethods.TABLE,
          FormatUpgradeMethods.TABLE,
          PoolMethods.TABLE,
          SpaceUsageMethods.TABLE);

  private MdsMethods() {}

  /** Decides whether a call is served, and by which leadership term's services. */
  public interface Guard {
    /**
     * @param operation the method's name, as {@link #operations} lists it
     */
    <T> CompletionStage<T> serve(
        String operation,
        Precondition precondition,
        Function<MdsServices, CompletionStage<T>> call);
  }

  record Row<S>(Rpc<S, ?, ?> rpc, Precondition precondition) {}

  record Service<S>(
      Class<S> type,
      ServiceDescriptor descriptor,
      Function<MdsServices, S> select,
      List<Row<S>> rows) {
    private ServerServiceDefinition bind(MdsServices services) {
      return Rpc.bind(
          descriptor, select.apply(services), rows.stream().<Rpc<S, ?, ?>>map(Row::rpc).toList());
    }

    private S guard(Guard guard) {
      Map<String, Precondition> preconditions =
          rows.stream().collect(Collectors.toMap(row -> row.rpc().name(), Row::precondition));
      InvocationHandler handler =
          (proxy, method, arguments) -> {
            if (method.getDeclaringClass() == Object.class) {
              return method.getName().equals("equals")
                  ? isSame(proxy, arguments[0])
                  : method.invoke(type, arguments);
            }
            String name = method.getName();
            return guard.serve(
                name,
                Objects.requireNonNull(preconditions.get(name), () -> "no row for " + method),
                services -> invoke(method, select.apply(services), arguments));
          };
      return type.cast(
          Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
  }

  /** The names of all methods: the values of the metrics' label {@code operation}. */
  public static List<String> operations() {
    return SERVICES.stream()
        .flatMap(service -> service.rows().stream())
        .map(row -> row.rpc().name())
        .toList();
  }

  /** Services that pass every call to the guard, with the precondition from the table. */
  public static MdsServices guard(Guard guard) {
    return new MdsServices(
        MetadataMethods.TABLE.guard(guard),
        VolumeMethods.TABLE.guard(guard),
        RegistryMethods.TABLE.guard(guard),
        InspectionMethods.TABLE.guard(guard),
        RecoveryMethods.TABLE.guard(guard),
        MaintenanceMethods.TABLE.guard(guard),
        ProvisioningMethods.TABLE.guard(guard),
        FileSystemMethods.TABLE.guard(guard),
        MetaserverMethods.TABLE.guard(guard),
        SnapshotMethods.TABLE.guard(guard),
        ScrubMethods.TABLE.guard(guard),
        FormatUpgradeMethods.TABLE.guard(guard),
        PoolMethods.TABLE.guard(guard),
        SpaceUsageMethods.TABLE.guard(guard));
  }

  static List<ServerServiceDefinition> bind(MdsServices services) {
    return SERVICES.stream().map(service -> service.bind(services)).toList();
  }

  @SuppressWarnings("ReferenceEquality") // This implements equals() of a proxy.
  private static boolean isSame(Object proxy, Object other) {
    return proxy == other;
  }

  private static CompletionStage<?> invoke(Method method, Object service, Object[] arguments) {
    try {
      return (CompletionStage<?>) method.invoke(service, arguments);
    } catch (InvocationTargetException thrown) {
      // The guard must see a refusal as the service threw it.
      switch (thrown.getCause()) {
        case RuntimeException unchecked -> throw unchecked;
        case Error error -> throw error;
        case null, default -> throw new IllegalStateException(method + " failed", thrown);
      }
    } catch (IllegalAccessException inaccessible) {
      throw new IllegalStateException(method + " is not public", inaccessible);
    }
  }
}
