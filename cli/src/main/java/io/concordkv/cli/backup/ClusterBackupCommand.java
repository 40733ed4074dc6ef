package io.concordkv.cli.backup;

import picocli.CommandLine.Command;

/// The parent of the commands for backups of a cluster.
@Command(
    name = "backup",
    description = "Back up and restore keyspaces, with schedules and point-in-time recovery",
    footer = {"", "A repository is a directory, or s3://BUCKET/PREFIX[?endpoint=URL&region=NAME]."},
    subcommands = {
      SaveBackupCommand.class,
      RepositoryCommands.ListAll.class,
      RepositoryCommands.Verify.class,
      RestoreBackupCommand.class,
      RepositoryCommands.Prune.class,
      ScheduleCommands.Schedule.class,
      ScheduleCommands.Unschedule.class,
      ScheduleCommands.Status.class
    })
public final class ClusterBackupCommand {}
