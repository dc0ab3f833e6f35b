/**
 * The commands of `trial`, and how `--help` lists them. The file of a command, and with it most of the program, is
 * loaded only when the command is called.
 */
import type { Command } from 'commander'
import { trialCommand } from '../../replay/shell-command.ts'
import { LIST_NAMES } from '../list-names.ts'

/** The headings of `--help`. They appear in the order of their first commands. */
const TASKS = {
  test: 'Test your service',
  investigate: 'Investigate a failure, or look things up',
  tools: 'Test a cluster, a client or a history, and run long campaigns',
} as const

export interface CommandEntry {
  /** The name and the arguments. */
  readonly usage: string
  readonly task: (typeof TASKS)[keyof typeof TASKS]
  readonly describes: string
  /** Replaces a description that takes more than one line in the list of commands. */
  readonly summary?: string
  /** True for a command that has only commands of its own, and no flags. */
  readonly isGroup?: boolean
  /** Loads the function that adds the flags and the action. */
  readonly load: () => Promise<(command: Command) => void>
}

/** In the order of `--help`, the common ones first. */
export const COMMANDS: readonly CommandEntry[] = [
  {
    usage: 'init',
    task: TASKS.test,
    describes: 'learn the service of this project by running it, and write a config file',
    summary: 'learn the service of this project, and write a config file',
    load: async () => (await import('./init.ts')).defineInit,
  },
  {
    usage: 'run [workload...]',
    task: TASKS.test,
    describes: 'run random trials and look for violations',
    load: async () => (await import('./run.ts')).defineRun,
  },
  {
    usage: 'report [run]',
    task: TASKS.test,
    describes: 'print a stored report; default: the latest run',
    load: async () => (await import('./report.ts')).defineReport,
  },
  {
    usage: 'doctor [service...]',
    task: TASKS.investigate,
    describes: 'run a service once without faults, and say why it does not work',
    load: async () => (await import('./doctor.ts')).defineDoctor,
  },
  {
    usage: 'replay <token|seed|file|run>',
    task: TASKS.investigate,
    describes: 'repeat a run, verify its digest and write its report',
    load: async () => (await import('./replay.ts')).defineReplay,
  },
  {
    usage: 'why <token|file|run>',
    task: TASKS.investigate,
    describes: 'follow what broke back to the faults and inputs',
    load: async () => (await import('./why.ts')).defineWhy,
  },
  {
    usage: 'trace <token|file|run>',
    task: TASKS.investigate,
    describes: 'repeat a run, and print what happened in it, one event on each line',
    summary: 'print what happened in a run, one event on each line',
    load: async () => (await import('./trace.ts')).defineTrace,
  },
  {
    usage: 'shrink <token|file|run>',
    task: TASKS.investigate,
    describes: 'reduce a failing plan to a minimal story',
    load: async () => (await import('./shrink.ts')).defineShrink,
  },
  {
    usage: 'diff <a> <b>',
    task: TASKS.investigate,
    describes: 'run two plans and show where they first differ',
    load: async () => (await import('./diff.ts')).defineDiff,
  },
  {
    usage: 'confirm <token|file|run>',
    task: TASKS.investigate,
    describes: 'try whether a failure happens on real brokers of Apache Kafka, too',
    summary: 'try whether a failure happens on real Kafka brokers, too',
    load: async () => (await import('./confirm.ts')).defineConfirm,
  },
  {
    usage: 'explain <thing>',
    task: TASKS.investigate,
    describes: 'explain an anomaly, reason code, defect, fix, guarantee, checker, fault, exit code or token',
    summary: 'explain an anomaly, defect, fault, exit code, token and more',
    load: async () => (await import('./explain.ts')).defineExplain,
  },
  {
    usage: 'list <things>',
    task: TASKS.investigate,
    describes: `list ${LIST_NAMES.join(', ')}`,
    summary: 'list workloads, faults, checkers, stored runs and more',
    load: async () => (await import('./list.ts')).defineList,
  },
  {
    usage: 'serve [command...]',
    task: TASKS.tools,
    describes: 'serve a simulated cluster to real clients, or to a test suite',
    load: async () => (await import('./serve.ts')).defineServe,
  },
  {
    usage: 'client [token]',
    task: TASKS.tools,
    describes: 'test a Kafka client library under faults',
    load: async () => (await import('./client.ts')).defineClient,
  },
  {
    usage: 'check [history]',
    task: TASKS.tools,
    describes:
      'check a recorded history (JSON, EDN or a log of Jepsen) of a trial or a real cluster, or two topic dumps',
    summary: 'check a recorded history, or two topic dumps',
    load: async () => (await import('./check.ts')).defineCheck,
  },
  {
    usage: 'guarantees [files...]',
    task: TASKS.tools,
    describes:
      'with the configuration files of a cluster: try which failures lose records or stop writes; ' +
      'without files: measure what each configuration of Kafka guarantees',
    summary: 'ask what your cluster, or Kafka, guarantees',
    load: async () => (await import('./guarantees.ts')).defineGuarantees,
  },
  {
    usage: 'snapshot',
    task: TASKS.tools,
    describes: 'write the servers, topics and settings of a running cluster to a file for `trial guarantees`',
    summary: 'describe a running cluster in a file for `guarantees`',
    load: async () => (await import('./snapshot.ts')).defineSnapshot,
  },
  {
    usage: 'worker',
    task: TASKS.tools,
    describes: 'run the trials of campaigns that are started with --redis, on any machine',
    summary: 'run the trials of campaigns that are started with --redis',
    load: async () => (await import('./worker.ts')).defineWorker,
  },
  {
    usage: 'merge <files...>',
    task: TASKS.tools,
    describes: 'add up the shards of a campaign: one summary, one exit code',
    load: async () => (await import('./merge.ts')).defineMerge,
  },
  {
    usage: 'corpus',
    task: TASKS.tools,
    describes: 'add, run or prune regression plans',
    isGroup: true,
    load: async () => (await import('./corpus.ts')).defineCorpus,
  },
  {
    usage: 'convert <from> <to>',
    task: TASKS.tools,
    describes: 'convert a history from JSON, EDN or a log of Jepsen to JSON Lines or EDN',
    summary: 'convert a history to JSON Lines or EDN',
    load: async () => (await import('./convert.ts')).defineConvert,
  },
  {
    usage: 'selftest',
    task: TASKS.tools,
    describes: 'check that known defects are found, and that the build without defects stays valid',
    summary: 'check that known defects are found, with no false alarms',
    load: async () => (await import('./selftest.ts')).defineSelftest,
  },
]

const exitCodes = (): string => `
Exit codes: 0 valid, 1 violation, 2 unknown, 3 not deterministic, 4 incomplete,
  64 bad input, 70 internal error, 74 write failed, 129 hung up,
  130 interrupted, 143 terminated. More about each: ${trialCommand('explain', 'CODE')}`

/** Fits `trial --help` on one screen. Call this last, because a command that is added later inherits the layout. */
export function layOutProgramHelp(program: Command): void {
  program
    // With their arguments, the commands would leave less than half of a line for the descriptions.
    .configureHelp({ subcommandTerm: command => command.name() })
    .commandsGroup(`${TASKS.investigate}:`)
    .helpCommand('help [command]', 'show the arguments and all options of a command')
    .addHelpText('after', exitCodes)
}
