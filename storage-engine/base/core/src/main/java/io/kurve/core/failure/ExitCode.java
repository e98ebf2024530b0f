package io.kurve.core.failure;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;

/** How a command or a server ended, for scripts. The numbers never change their meaning. */
public enum ExitCode {
  OK(0, "done"),
  INTERNAL(1, "a bug in Kurve; the message says where"),
  USAGE(2, "invalid argument, size, name or configuration; nothing was changed"),
  NOT_FOUND(3, "no such volume, disk, host, process, file or playground"),
  ALREADY_EXISTS(4, "the name is taken, or the playground has different sizes"),
  IN_USE(5, "attached, mounted or open; the message says where and since when"),
  NO_SPACE(6, "not enough space on the disk or in the pool"),
  UNAVAILABLE(7, "a server or a quorum does not answer; nothing is known to have changed"),
  REFUSED(8, "wrong cluster, key, version or store; fenced attachment; damaged store"),
  UNSUPPORTED(9, "this machine or cluster lacks a prerequisite; the message names it"),
  FINDINGS(10, "a check completed and found damage"),
  NOT_NOW(11, "unsafe right now; the message says why; try again later");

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

  /** The exit code for an error of the operating system. */
  public static ExitCode of(IOException failure) {
    return switch (failure) {
      case NoSuchFileException _ -> NOT_FOUND;
      case AccessDeniedException _ -> UNSUPPORTED;
      default -> INTERNAL;
    };
  }

  public static ExitCode of(ErrorCode code) {
    return switch (code) {
      case INVALID_ARGUMENT -> USAGE;
      case NOT_FOUND -> NOT_FOUND;
      case ALREADY_EXISTS -> ALREADY_EXISTS;
      case ATTACHED_ELSEWHERE, IN_USE -> IN_USE;
      case NO_SPACE -> NO_SPACE;
      case NOT_LEADER, OVERLOAD, UNKNOWN_OUTCOME, UNAVAILABLE, DEADLINE_EXCEEDED -> UNAVAILABLE;
      case FENCED, REFUSED, BAD_STORE, DATA_LOST, KEY_UNAVAILABLE -> REFUSED;
      case UNSUPPORTED -> UNSUPPORTED;
      case INTERNAL -> INTERNAL;
    };
  }
}
