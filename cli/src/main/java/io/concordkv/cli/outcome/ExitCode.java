package io.concordkv.cli.outcome;

/// The exit codes of the command. The numbers are those of etcdctl. A closed output has the code of
/// a process that ended by SIGPIPE, as etcdctl does.
public enum ExitCode {
  OK(0, "success"),
  ERROR(1, "the server refused the request, or the command line is invalid"),
  BAD_CONNECTION(2, "no server was reachable, or the connection failed"),
  INVALID_INPUT(3, "invalid input, such as a malformed transaction or a damaged file"),
  BAD_FEATURE(4, "unsupported value of an option; also: no suitable JDK found"),
  INTERRUPTED(5, "the command was interrupted, such as a watch that the server canceled"),
  IO(6, "an input or output error of a file or the terminal"),
  NOT_READY(7, "a migration, a switch or a new tenant needs a further step of the operator"),
  BAD_ARGUMENTS(128, "an argument is missing, superfluous or malformed"),
  OUTPUT_CLOSED(141, "the reader closed the output, as in `| head`; no message is printed");

  private final int number;
  private final String meaning;

  ExitCode(int number, String meaning) {
    this.number = number;
    this.meaning = meaning;
  }

  public int number() {
    return number;
  }

  public String meaning() {
    return meaning;
  }
}
