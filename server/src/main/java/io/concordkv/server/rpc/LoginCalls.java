package io.concordkv.server.rpc;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.auth.AuthOptions;
import io.concordkv.edge.auth.ExternalLogins;
import io.concordkv.edge.auth.JwtTokens;
import io.concordkv.edge.auth.PasswordHasher;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.edge.wire.AnswerHeaders;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.access.UserAccounts;
import io.concordkv.node.access.UserAccounts.Login;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Header;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.Principal;
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserAddResponse;
import io.concordkv.proto.etcdserverpb.AuthUserChangePasswordRequest;
import io.concordkv.proto.etcdserverpb.AuthUserChangePasswordResponse;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.AuthenticateResponse;
import io.concordkv.server.plugin.ExternalLoginCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The calls with passwords. A password is hashed or checked on a thread of [PasswordHasher], and
/// leaves this member only as a hash.
final class LoginCalls {
  /// Attempts to log in while the password of the user changes.
  private static final int TRIES = 3;

  private static final int SECRET_LETTERS = 16;
  private static final String LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

  /// Asks for the token of a session, which a logout can end, also if the member signs tokens.
  private static final Metadata.Key<String> REVOCABLE =
      Metadata.Key.of("concord-revocable-token", Metadata.ASCII_STRING_MARSHALLER);

  private static final Status VERIFY_ONLY =
      Status.UNKNOWN.withDescription("auth: token signing attempted with verify-only key");

  private static final Status PASSWORD_TOO_LONG =
      Status.UNKNOWN.withDescription("bcrypt: password length exceeds 72 bytes");

  private final UserAccounts accounts;
  private final PasswordHasher passwords;
  private final @Nullable JwtTokens jwt;
  private final Map<String, ExternalLogins> external;
  private final String keyspace;
  private final SecureRandom random = new SecureRandom();

  LoginCalls(
      UserAccounts accounts, PasswordHasher passwords, AuthOptions options, String keyspace) {
    this.accounts = accounts;
    this.passwords = passwords;
    this.keyspace = keyspace;
    jwt = options.jwt();
    external = options.external();
  }

  ServiceBuilder bind(ServiceBuilder service) {
    return service
        .unary(EtcdMethods.AUTHENTICATE, this::authenticate)
        .unary(EtcdMethods.USER_ADD, this::addUser)
        .unary(EtcdMethods.USER_CHANGE_PASSWORD, this::changePassword);
  }

  private void authenticate(AuthenticateRequest request, UnaryCall<AuthenticateResponse> call) {
    var name = request.getName();
    var attempt = new Attempt(name, request.getPasswordBytes().toByteArray(), call);
    int slash = name.indexOf('/');
    var system = slash < 0 ? null : external.get(name.substring(0, slash));
    if (system == null) {
      attempt.start(TRIES);
    } else {
      new ExternalLoginCall(
              system,
              keyspace,
              accounts,
              call,
              login -> call.attemptAside(() -> attempt.open(login, 1)))
          .start(name, request.getPassword());
    }
  }

  /// One login. The password is overwritten after the last attempt.
  private final class Attempt {
    private final String user;
    private final byte[] password;
    private final UnaryCall<AuthenticateResponse> call;

    Attempt(String user, byte[] password, UnaryCall<AuthenticateResponse> call) {
      this.user = user;
      this.password = password;
      this.call = call;
    }

    void start(int tries) {
      accounts.account(user, call.handle(login -> check(login, tries), this::unknown));
    }

    private void unknown(ConcordException error) {
      if (error.code() == ErrorCode.LOGIN_FAILED) {
        work(() -> hasher().reject(password, call::ended, () -> call.fail(error.code())));
      } else {
        fail(ErrorStatuses.of(error));
      }
    }

    private void check(Login login, int tries) {
      work(() ->
          hasher()
              .check(
                  password.clone(),
                  login.user().password(),
                  call::ended,
                  right -> {
                    if (right) {
                      open(login, tries);
                    } else {
                      fail(ErrorStatuses.of(ErrorCode.LOGIN_FAILED));
                    }
                  }));
    }

    private void open(Login login, int tries) {
      call.proved(new Principal(login.user().name(), login.revision()));
      if (jwt != null) {
        var token = jwt.issue(login);
        if (token == null) {
          fail(VERIFY_ONLY);
          return;
        } else if (!call.headers().containsKey(REVOCABLE)) {
          Arrays.fill(password, (byte) 0);
          call.answer(answer(login.header(), token));
          return;
        }
      }
      accounts.login(
          login,
          secret(),
          call.<Answer<String>>handle(
              answer -> {
                Arrays.fill(password, (byte) 0);
                call.answer(answer(answer.header(), answer.value()));
              },
              error -> {
                if (error.code() == ErrorCode.AUTH_REVISION_OLD && tries > 1) {
                  start(tries - 1);
                } else {
                  fail(ErrorStatuses.of(error));
                }
              }));
    }

    private PasswordHasher hasher() {
      return passwords.onFailure(e -> fail(statusOf(e)));
    }

    private void fail(Status why) {
      Arrays.fill(password, (byte) 0);
      call.fail(why);
    }

    private void work(Runnable task) {
      try {
        task.run();
      } catch (ConcordException refused) {
        fail(ErrorStatuses.of(refused.code()));
      }
    }
  }

  static Status statusOf(RuntimeException failure) {
    return failure instanceof ConcordException known
        ? ErrorStatuses.of(known)
        : Status.INTERNAL.withDescription("auth: the call failed, see the log of the member");
  }

  private static AuthenticateResponse answer(Header header, String token) {
    return AuthenticateResponse.newBuilder()
        .setHeader(AnswerHeaders.of(header))
        .setToken(token)
        .build();
  }

  private String secret() {
    var secret = new StringBuilder(SECRET_LETTERS);
    for (int i = 0; i < SECRET_LETTERS; i++) {
      secret.append(LETTERS.charAt(random.nextInt(LETTERS.length())));
    }
    return secret.toString();
  }

  private void addUser(AuthUserAddRequest request, UnaryCall<AuthUserAddResponse> call) {
    var name = request.getName();
    boolean passwordless = request.getOptions().getNoPassword();
    Consumer<PasswordHash> add =
        hash ->
            accounts.change(
                new AuthChange.AddUser(name, hash, passwordless),
                call.<Header>reply(header ->
                    AuthUserAddResponse.newBuilder().setHeader(AnswerHeaders.of(header)).build()));
    if (passwordless) {
      add.accept(PasswordHash.NONE);
    } else {
      hash(
          PasswordHash.NONE,
          request.getPasswordBytes().toByteArray(),
          request.getHashedPassword(),
          call,
          add);
    }
  }

  private void changePassword(
      AuthUserChangePasswordRequest request, UnaryCall<AuthUserChangePasswordResponse> call) {
    Consumer<PasswordHash> change =
        previous -> call.attempt(() -> changePassword(previous, request, call));
    accounts.user(
        request.getName(),
        call.handle(
            found -> change.accept(found.value().password()),
            error -> {
              if (error.code().kind() == ErrorCode.Kind.UNAVAILABLE) {
                call.fail(ErrorStatuses.of(error));
              } else {
                // The change reports the errors in the order of etcd.
                change.accept(PasswordHash.NONE);
              }
            }));
  }

  private void changePassword(
      PasswordHash previous,
      AuthUserChangePasswordRequest request,
      UnaryCall<AuthUserChangePasswordResponse> call) {
    var name = request.getName();
    hash(
        previous,
        request.getPasswordBytes().toByteArray(),
        request.getHashedPassword(),
        call,
        hash ->
            accounts.change(
                new AuthChange.ChangePassword(name, hash),
                call.<Header>reply(header ->
                    AuthUserChangePasswordResponse.newBuilder()
                        .setHeader(AnswerHeaders.of(header))
                        .build())));
  }

  /// Passes on the hash of a password, or the given hash if there is no password. Without both, the
  /// user cannot log in.
  ///
  /// @param hashed a hash of bcrypt in Base64; may be empty
  private void hash(
      PasswordHash previous,
      byte[] password,
      String hashed,
      UnaryCall<?> call,
      Consumer<PasswordHash> next) {
    if (password.length > PasswordHasher.MAX_BYTES) {
      call.fail(PASSWORD_TOO_LONG);
    } else if (password.length > 0) {
      passwords
          .onFailure(e -> call.fail(statusOf(e)))
          .hashAfter(previous, password, call::ended, next);
    } else {
      byte[] given;
      try {
        given = Base64.getDecoder().decode(hashed);
      } catch (IllegalArgumentException noBase64) {
        throw new ConcordException(ErrorCode.LOGIN_WITHOUT_PASSWORD);
      }
      next.accept(new PasswordHash(Bytes.wrap(given)));
    }
  }
}
