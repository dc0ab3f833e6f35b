/** What each runtime of services can do. The checks of definitions and flags, and the manual, follow from this list. */

/** By the field of a definition that chooses it. */
export type RuntimeName = 'entry' | 'command'

interface RuntimeCapability {
  /** The one that has it. */
  readonly runtime: RuntimeName
  readonly text: string
  /** What the other runtime does instead. */
  readonly instead: string
  /** Fields of a definition that need it, each with a hint for a user of the other runtime. */
  readonly fields?: Readonly<Record<string, string>>
  /** Settings of a campaign that need it for each workload. */
  readonly settings?: readonly string[]
  /** Settings that apply only to the workloads that have it. */
  readonly ownSettings?: readonly string[]
}

const VIRTUAL_TIME = 'a simulated service is judged in virtual time; leave it out'

export const RUNTIME_CAPABILITIES: readonly RuntimeCapability[] = [
  {
    runtime: 'entry',
    text: 'virtual time: a trial takes about a second',
    instead: 'real time: an experiment takes seconds',
    fields: { limits: 'the times of a real process depend on the load of the machine' },
  },
  {
    runtime: 'entry',
    text: 'a seed or token replays a trial exactly, on any machine',
    instead: 'a token repeats the experiment; a recording replays exactly',
    settings: ['redis', 'shard', 'resume', 'list', 'verifyDeterminism'],
  },
  {
    runtime: 'entry',
    text: 'random combinations of all faults, beside the sweep',
    instead: 'the sweep, and pairs of its faults',
    settings: ['search', 'corpus', 'saveCorpus'],
    ownSettings: [
      'nodes',
      'faultRate',
      'simTime',
      'ops',
      'configuration',
      'defect',
      'mend',
      'wire',
      'beyondBudget',
      'exotic',
      'checkers',
    ],
  },
  {
    runtime: 'entry',
    text: 'the trial loads the modules, so reports have lines of your source',
    instead: 'only messages are seen',
    fields: {
      args: 'put the arguments into `command`',
      preload: "put it into `command`: ['node', '--require', 'dotenv/config', 'main.js']",
      standIns: 'a real process loads its own modules',
    },
  },
  {
    runtime: 'entry',
    text: 'files are simulated, and lose unsynced writes in a power failure',
    instead: 'files are real, and writes to them are not checked',
    fields: { sqlite: 'the files of a real process are not seen; use `postgres`, or check the topics that it writes' },
  },
  {
    runtime: 'command',
    text: 'any program, also with native add-ons',
    instead: 'JavaScript and TypeScript',
  },
  {
    runtime: 'command',
    text: 'one process runs many experiments, so the trial must be told how long to wait',
    instead: 'each trial starts the service anew, and waits for minutes of virtual time',
    fields: { recoveryMs: VIRTUAL_TIME, ready: VIRTUAL_TIME },
    ownSettings: ['rounds'],
  },
]

const lackedBy = (runtime: RuntimeName) => RUNTIME_CAPABILITIES.filter(one => one.runtime !== runtime)

export const refusedFields = (runtime: RuntimeName): readonly (readonly [field: string, hint: string])[] =>
  lackedBy(runtime).flatMap(({ fields = {} }) => Object.entries(fields))

export const refusedSettings = (runtime: RuntimeName, kind: 'settings' | 'ownSettings'): readonly string[] =>
  lackedBy(runtime).flatMap(one => one[kind] ?? [])

export const flagOf = (setting: string): string =>
  `--${setting.replace(/[A-Z]/g, letter => `-${letter.toLowerCase()}`)}`
