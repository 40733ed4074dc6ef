package io.concordkv.member.process;

import io.concordkv.member.print.JsonText;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.table.Member;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// The member list as JSON, in the format of etcd's peer port.
final class MembersPage {
  private MembersPage() {}

  static String of(List<Member> members) {
    var json = new JsonText().open('[');
    for (var member : members) {
      json.open('{').name("id").raw(Long.toUnsignedString(member.id()));
      strings(json.name("peerURLs"), member.peerUrls());
      if (member.learner()) {
        json.name("isLearner").raw(true);
      }
      if (member.witness()) {
        json.name("isWitness").raw(true);
      }
      if (member.started()) {
        json.name("name").string(member.name());
      }
      if (!member.clientUrls().isEmpty()) {
        strings(json.name("clientURLs"), member.clientUrls());
      }
      json.close('}');
    }
    return json.close(']').toString();
  }

  private static void strings(JsonText json, List<String> texts) {
    json.open('[');
    texts.forEach(json::string);
    json.close(']');
  }

  /// Parses a member list. Throws [IllegalArgumentException] if `text` is none.
  static List<Member> parse(String text) {
    try {
      var members = new ArrayList<Member>();
      for (var each : JsonMapper.shared().readTree(text).values()) {
        members.add(
            new Member(
                each.get("id").bigIntegerValue().longValue(),
                each.path("name").asString(""),
                strings(each.path("peerURLs")),
                strings(each.path("clientURLs")),
                memberType(each),
                0));
      }
      return members;
    } catch (JacksonException | NullPointerException e) {
      throw new IllegalArgumentException("no list of members: " + text, e);
    }
  }

  private static MemberType memberType(JsonNode member) {
    return member.path("isWitness").asBoolean(false)
        ? MemberType.WITNESS
        : member.path("isLearner").asBoolean(false) ? MemberType.LEARNER : MemberType.VOTER;
  }

  private static List<String> strings(JsonNode list) {
    return list.valueStream().map(each -> each.asString("")).toList();
  }
}
