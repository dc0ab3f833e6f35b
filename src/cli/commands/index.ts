/**
 * The commands of `trial`, in the order of `--help`. The file of a command, and with it most of the program, is loaded
 * only when the command is called.
 */
import type { Command } from 'commander'
import { LIST_NAMES } from '../list-names.ts'

export interface CommandEntry {
  /** The name and the arguments. */
  readonly usage: string
  readonly describes: string
  /** True for a command that has only commands of its own, and no flags. */
  readonly isGroup?: boolean
  /** Loads the function that adds the flags and the action. */
  readonly load: () => Promise<(command: Command) => void>
}

export const COMMANDS: readonly CommandEntry[] = [
  {
    usage: 'run [workload...]',
    describes: 'run random trials and look for violations',
    load: async () => (await import('./run.ts')).defineRun,
  },
  {
    usage: 'worker',
    describes: 'run the trials of campaigns that are started with --redis, on any machine',
    load: async () => (await import('./worker.ts')).defineWorker,
  },
  {
    usage: 'serve [command...]',
    describes: 'serve a simulated cluster to real clients, or to a test suite',
    load: async () => (await import('./serve.ts')).defineServe,
  },
  {
    usage: 'init',
    describes: 'learn the service of this project by running it, and write a config file',
    load: async () => (await import('./init.ts')).defineInit,
  },
  {
    usage: 'merge <files...>',
    describes: 'add up the shards of a campaign: one summary, one exit code',
    load: async () => (await import('./merge.ts')).defineMerge,
  },
  {
    usage: 'replay <token|seed|file|run>',
    describes: 'repeat a run, verify its digest and write its report',
    load: async () => (await import('./replay.ts')).defineReplay,
  },
  {
    usage: 'confirm <token|file|run>',
    describes: 'try whether a failure happens on real brokers of Apache Kafka, too',
    load: async () => (await import('./confirm.ts')).defineConfirm,
  },
  {
    usage: 'trace <token|file|run>',
    describes: 'repeat a run, and print what happened in it, one event on each line',
    load: async () => (await import('./trace.ts')).defineTrace,
  },
  {
    usage: 'why <token|file|run>',
    describes: 'show the chain of events from the faults to what broke',
    load: async () => (await import('./why.ts')).defineWhy,
  },
  {
    usage: 'shrink <token|file|run>',
    describes: 'reduce a failing plan to a minimal story',
    load: async () => (await import('./shrink.ts')).defineShrink,
  },
  {
    usage: 'diff <a> <b>',
    describes: 'run two plans and show where they first differ',
    load: async () => (await import('./diff.ts')).defineDiff,
  },
  {
    usage: 'check <history>',
    describes: 'check a recorded history (JSON, EDN or a log of Jepsen) of a trial or a real cluster',
    load: async () => (await import('./check.ts')).defineCheck,
  },
  {
    usage: 'convert <from> <to>',
    describes: 'convert a history from JSON, EDN or a log of Jepsen to JSON Lines or EDN',
    load: async () => (await import('./convert.ts')).defineConvert,
  },
  {
    usage: 'report [run]',
    describes: 'print a stored report; default: the latest run',
    load: async () => (await import('./report.ts')).defineReport,
  },
  {
    usage: 'list <things>',
    describes: `list ${LIST_NAMES.join(', ')}`,
    load: async () => (await import('./list.ts')).defineList,
  },
  {
    usage: 'explain <thing>',
    describes: 'explain an anomaly, defect, fix, guarantee, checker, fault, exit code or token',
    load: async () => (await import('./explain.ts')).defineExplain,
  },
  {
    usage: 'guarantees',
    describes: 'measure what each configuration guarantees: a table, and an HTML report with every counterexample',
    load: async () => (await import('./guarantees.ts')).defineGuarantees,
  },
  {
    usage: 'corpus',
    describes: 'add, run or prune regression plans',
    isGroup: true,
    load: async () => (await import('./corpus.ts')).defineCorpus,
  },
  {
    usage: 'selftest',
    describes: 'check that known defects are found, and that the build without defects stays valid',
    load: async () => (await import('./selftest.ts')).defineSelftest,
  },
]
