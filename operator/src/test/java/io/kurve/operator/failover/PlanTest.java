package io.kurve.operator.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PlanTest {
  private static final String HANDLE = "00000000-0000-4000-8000-000000000001:7";

  @Test
  void aRecordedPlanIsReadBack() {
    Plan plan =
        new Plan(
            "12",
            List.of(new Plan.Move("shop", "db-0", "0a-1b", List.of(HANDLE))),
            Map.of(HANDLE, 0L));

    assertThat(Plan.parse(new KubernetesSerialization().asJson(plan))).contains(plan);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "null",
        "[]",
        "{",
        "{}",
        "{'lease':null,'pods':[],'publications':{}}",
        "{'lease':'1','pods':[],'publications':{'no handle':1}}",
        "{'lease':'1','pods':[],'publications':{'H99999999999999999999':1}}",
        "{'lease':'1','pods':[],'publications':{'H':null}}",
        "{'lease':'1','pods':[],'publications':{'H':99999999999999999999}}",
        "{'lease':'1','pods':[null],'publications':{'H':1}}",
        "{'lease':'1','pods':[{'namespace':'a','name':'b/c','uid':'u','volumes':['H']}],'publications':{'H':1}}",
        "{'lease':'1','pods':[{'namespace':'a','name':'b','uid':'u','volumes':[]}],'publications':{'H':1}}",
        "{'lease':'1','pods':[{'namespace':'a','name':'b','uid':'u','volumes':['H1']}],'publications':{'H':1}}"
      })
  void ruleS9AnythingElseIsMalformed(String text) {
    assertThat(Plan.parse(text.replace('\'', '"').replace("H", HANDLE))).isEmpty();
  }
}
