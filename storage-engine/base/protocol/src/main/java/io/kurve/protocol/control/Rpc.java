package io.kurve.protocol.control;

import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.kurve.core.failure.KurveException;
import io.kurve.protocol.convert.BadMessage;
import io.kurve.protocol.v1.Nothing;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * One method of the control plane, for both sides: the server's handler and the mapping of the
 * result to and from the wire.
 *
 * @param <S> the interface that the server implements
 * @param <Q> the request message
 * @param <T> the result that the interface's method returns
 */
final class Rpc<S, Q, T> {
  private final MethodDescriptor<Q, ?> descriptor;
  private final Function<S, ServerMethodDefinition<Q, ?>> server;
  private final BiFunction<Caller, Q, CompletionStage<T>> client;

  private Rpc(
      MethodDescriptor<Q, ?> descriptor,
      Function<S, ServerMethodDefinition<Q, ?>> server,
      BiFunction<Caller, Q, CompletionStage<T>> client) {
    this.descriptor = descriptor;
    this.server = server;
    this.client = client;
  }

  /**
   * @param handler converts the request and calls the service
   */
  static <S, Q, W, T> Rpc<S, Q, T> of(
      MethodDescriptor<Q, W> descriptor,
      BiFunction<S, Q, CompletionStage<T>> handler,
      Function<T, W> toWire,
      Function<W, T> fromWire) {
    return new Rpc<>(
        descriptor,
        service -> serve(descriptor, request -> handler.apply(service, request).thenApply(toWire)),
        (caller, request) -> caller.call(descriptor, request).thenApply(fromWire));
  }

  static <S, Q> Rpc<S, Q, Void> withoutResult(
      MethodDescriptor<Q, Nothing> descriptor, BiFunction<S, Q, CompletionStage<Void>> handler) {
    return new Rpc<>(
        descriptor,
        service ->
            serve(
                descriptor,
                request ->
                    handler.apply(service, request).thenApply(_ -> Nothing.getDefaultInstance())),
        (caller, request) -> caller.call(descriptor, request).thenAccept(_ -> {}));
  }

  /**
   * @throws IllegalStateException unless {@code methods} are exactly those of the .proto service
   */
  static <S> ServerServiceDefinition bind(
      ServiceDescriptor descriptor, S service, List<? extends Rpc<S, ?, ?>> methods) {
    ServerServiceDefinition.Builder builder = ServerServiceDefinition.builder(descriptor);
    for (Rpc<S, ?, ?> method : methods) {
      builder.addMethod(method.server.apply(service));
    }
    return builder.build();
  }

  CompletionStage<T> call(Caller caller, Q request) {
    return client.apply(caller, request);
  }

  /** The name of the method in the Java interface: the .proto's name with a lower-case initial. */
  String name() {
    String bare = Objects.requireNonNull(descriptor.getBareMethodName());
    return Character.toLowerCase(bare.charAt(0)) + bare.substring(1);
  }

  MdsMethods.Row<S> requires(Precondition precondition) {
    return new MdsMethods.Row<>(this, precondition);
  }

  private static <Q, W> ServerMethodDefinition<Q, W> serve(
      MethodDescriptor<Q, W> descriptor, Function<Q, CompletionStage<W>> handler) {
    return ServerMethodDefinition.create(
        descriptor,
        ServerCalls.asyncUnaryCall((request, observer) ->
            answer(observer, () -> NodeCalls.during(request, () -> handler.apply(request)))));
  }

  private static <W> void answer(StreamObserver<W> observer, Supplier<CompletionStage<W>> call) {
    // Without a handler, answering a call that was cancelled meanwhile would throw.
    ((ServerCallStreamObserver<W>) observer).setOnCancelHandler(() -> {});
    CompletionStage<W> stage;
    try {
      stage = call.get();
    } catch (KurveException | BadMessage refused) {
      observer.onError(Failures.toStatus(refused));
      return;
    }
    var _ =
        stage.whenComplete((answer, failure) -> {
          if (failure != null) {
            observer.onError(Failures.toStatus(failure));
          } else {
            observer.onNext(answer);
            observer.onCompleted();
          }
        });
  }
}
