package io.kurve.diagnosis.why;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Optional;
import java.util.stream.Stream;

/** A Kubernetes object, or a part of one. A field that is absent reads as empty. */
record Resource(JsonNode json) {
  String text(String pointer) {
    return json.at(pointer).asText("");
  }

  String text(String pointer, String otherwise) {
    return text(pointer).isEmpty() ? otherwise : text(pointer);
  }

  long number(String pointer) {
    return json.at(pointer).asLong();
  }

  boolean has(String pointer) {
    JsonNode field = json.at(pointer);
    return !field.isMissingNode() && !field.isNull();
  }

  boolean is(String pointer) {
    return json.at(pointer).asBoolean();
  }

  Stream<Resource> list(String pointer) {
    return json.at(pointer).valueStream().map(Resource::new);
  }

  String kind() {
    return text("/kind");
  }

  String name() {
    return text("/metadata/name");
  }

  String namespace() {
    return text("/metadata/namespace");
  }

  String label(String key) {
    return json.at("/metadata/labels").path(key).asText("");
  }

  String annotation(String key) {
    return json.at("/metadata/annotations").path(key).asText("");
  }

  Optional<Resource> condition(String type) {
    return list("/status/conditions").filter(one -> one.text("/type").equals(type)).findFirst();
  }

  /** The reason of the condition Ready. */
  String reason() {
    return condition("Ready").map(ready -> ready.text("/reason")).orElse("");
  }

  /** The message of the condition Ready. */
  String message() {
    return condition("Ready").map(ready -> ready.text("/message")).orElse("");
  }

  boolean isDeleted() {
    return has("/metadata/deletionTimestamp");
  }

  /** Whether this pod has ended. */
  boolean hasEnded() {
    return text("/status/phase").matches("Succeeded|Failed");
  }

  boolean isReady() {
    return !isDeleted()
        && condition("Ready").filter(ready -> ready.text("/status").equals("True")).isPresent();
  }

  /** The node of a pod or a VolumeAttachment; empty for a pod that is not scheduled. */
  String node() {
    return text("/spec/nodeName");
  }

  /** The role of one of Kurve's pods. The operator and the chart put it in different labels. */
  String role() {
    return label("kurve.io/role") + label("app.kubernetes.io/component");
  }

  /** Such as `kubectl --namespace NAMESPACE logs`, for a message. */
  String kubectl(String arguments) {
    return "`kubectl --namespace " + namespace() + " " + arguments + "`";
  }
}
