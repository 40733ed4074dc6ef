package io.concordkv.inspection;

import io.concordkv.proto.v1.SilentMember;
import java.util.List;

/// The result of a [MemberSurvey].
///
/// @param answers the response of this member, then those of the others in order of id
/// @param silent the asked members without a response, in order of id
public record MemberAnswers<A>(List<Answered<A>> answers, List<SilentMember> silent) {
  /// The response of one member.
  public record Answered<A>(long id, String name, A answer) {}
}
