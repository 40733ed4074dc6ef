package io.concordkv.client.validation;

import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.ChangeValidatorResponse;
import io.concordkv.proto.v1.CheckValuesRequest;
import io.concordkv.proto.v1.CreateValidatorRequest;
import io.concordkv.proto.v1.DropValidatorRequest;
import io.concordkv.proto.v1.InvalidValue;
import io.concordkv.proto.v1.ListValidatorsRequest;
import io.concordkv.proto.v1.ValidatorDefinition;
import io.concordkv.proto.v1.ValidatorsGrpc;
import io.grpc.MethodDescriptor;
import java.util.List;

/// The validators of the client's keyspace. All calls need its role `root`.
///
/// A failed call throws a [io.concordkv.client.ClientException]. After
/// [io.concordkv.client.ClientException.OutcomeUnknown], a change may have been applied: check the
/// current state before you retry.
public final class ValidatorClient {
  /// Internal: the connection that `ConcordClient` provides.
  public interface Calls {
    /// Sends a request and waits for its response.
    ///
    /// @param repeatable whether several members may execute the call
    <Q, A> A call(MethodDescriptor<Q, A> method, Q request, boolean repeatable);
  }

  private final Calls calls;

  /// Internal: applications call `ConcordClient.validators`.
  public ValidatorClient(Calls calls) {
    this.calls = calls;
  }

  /// Checks all further writes below a prefix. It succeeds if an equal validator exists.
  ///
  /// @param replace whether it replaces another validator with this name
  public ChangeValidatorResponse create(ValidatorDefinition validator, boolean replace) {
    var request =
        CreateValidatorRequest.newBuilder().setValidator(validator).setReplace(replace).build();
    return calls.call(ValidatorsGrpc.getCreateMethod(), request, false);
  }

  /// Removes a validator, so that it checks no further writes. Stored values are unchanged.
  public ChangeValidatorResponse drop(String name) {
    return calls.call(
        ValidatorsGrpc.getDropMethod(),
        DropValidatorRequest.newBuilder().setName(name).build(),
        false);
  }

  /// Returns the keyspace's validators, sorted by name.
  public List<ValidatorDefinition> list() {
    return calls
        .call(ValidatorsGrpc.getListMethod(), ListValidatorsRequest.getDefaultInstance(), true)
        .getValidatorsList();
  }

  /// Validates at most 1,024 key-value pairs without storing them, and returns the invalid ones.
  public List<InvalidValue> check(String name, List<KeyValue> pairs) {
    var request = CheckValuesRequest.newBuilder().setName(name).addAllPairs(pairs).build();
    return calls.call(ValidatorsGrpc.getCheckMethod(), request, true).getInvalidList();
  }
}
