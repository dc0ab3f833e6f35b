/** What each runtime of services can do. The checks of definitions and flags, and the manual, follow from this list. */
import { hasCommand, type HasKind } from './workload-kind.ts'

/** By the field of a definition that chooses it. */
export type RuntimeName = 'entry' | 'command'

interface RuntimeCapability {
  readonly id:
    | 'virtual-time'
    | 'deterministic'
    | 'random-trials'
    | 'loaded-modules'
    | 'simulated-files'
    | 'real-processes'
    | 'long-runs'
  /** The name of its row in the manual's table of features. */
  readonly feature: string
  /** The one that has it. */
  readonly runtime: RuntimeName
  readonly text: string
  /** What the other runtime does instead. */
  readonly instead: string
  /** Paths of the fields of a definition that need it, each with a hint for a user of the other runtime. */
  readonly fields?: Readonly<Record<string, string>>
  /** Settings of a campaign that need it for each workload. */
  readonly settings?: readonly string[]
  /** Settings that apply only to the workloads that have it. */
  readonly ownSettings?: readonly string[]
}

const VIRTUAL_TIME = 'a simulated service is checked in virtual time; leave it out'

export const RUNTIME_CAPABILITIES: readonly RuntimeCapability[] = [
  {
    id: 'virtual-time',
    feature: 'time',
    runtime: 'entry',
    text: 'virtual time: a trial takes one to ten processor seconds',
    instead: 'real time: each fault takes seconds',
    fields: {
      'limits.waitMs': 'the times of a real process depend on the load of the machine; leave it out',
      'limits.crashes': 'the load of the machine can crash a real process, so crashes are not counted; leave it out',
      'limits.lastingRefusals': 'only a simulated trial counts the refusals after its recovery; leave it out',
    },
  },
  {
    id: 'deterministic',
    feature: 'replay',
    runtime: 'entry',
    text: 'a token replays a trial exactly; a seed also needs the same versions',
    instead: 'a token repeats the faults; recorded traffic replays exactly',
    settings: ['redis', 'resume', 'list', 'verifyDeterminism'],
  },
  {
    id: 'random-trials',
    feature: 'faults',
    runtime: 'entry',
    text: 'each fault at each request, and random combinations of all faults',
    instead: 'each fault at each request, and pairs of these faults',
    settings: ['search', 'corpus', 'saveCorpus'],
    ownSettings: [
      'brokers',
      'faultRate',
      'simTime',
      'ops',
      'configuration',
      'defect',
      'fix',
      'wire',
      'beyondBudget',
      'exotic',
      'checkers',
    ],
  },
  {
    id: 'loaded-modules',
    feature: 'source code',
    runtime: 'entry',
    text: 'the trial loads the modules, so reports have lines of your source',
    instead: 'the trial sees network messages, and no source lines',
    fields: {
      args: 'put the arguments into `command`',
      preload: "put it into `command`: ['node', '--require', 'dotenv/config', 'main.js']",
      locale: "a real process takes its locale from `env`: { LC_ALL: 'de_DE.UTF-8' }",
      standIns: 'a real process loads its own modules',
    },
  },
  {
    id: 'simulated-files',
    feature: 'files',
    runtime: 'entry',
    text: 'files are simulated, and lose unsynced writes in a power failure',
    instead: 'files are compared at the end of a run, and then thrown away',
    fields: {
      sqlite: 'the SQLite files of a real process are not read; use `postgres`, or check the topics that it writes',
    },
  },
  {
    id: 'real-processes',
    feature: 'languages',
    runtime: 'command',
    text: 'any language, and Node with native add-ons',
    instead: 'JavaScript and TypeScript, without native add-ons',
  },
  {
    id: 'long-runs',
    feature: 'process lifetime',
    runtime: 'command',
    text: 'one process meets many faults, so the trial must be told how long to wait',
    instead: 'each trial starts the service anew, and waits for minutes of virtual time',
    fields: { ready: VIRTUAL_TIME },
    ownSettings: ['rounds'],
  },
]

/** A workload that is no service runs in the simulation, as a service with an `entry` does. */
export function supports(workload: HasKind, capability: RuntimeCapability['id']): boolean {
  const own = hasCommand(workload) ? 'command' : 'entry'
  return RUNTIME_CAPABILITIES.some(({ id, runtime }) => id === capability && runtime === own)
}

export const refusedFields = (runtime: RuntimeName): readonly (readonly [field: string, hint: string])[] =>
  RUNTIME_CAPABILITIES.filter(one => one.runtime !== runtime).flatMap(({ fields = {} }) => Object.entries(fields))

export const flagOf = (setting: string): string =>
  `--${setting.replace(/[A-Z]/g, letter => `-${letter.toLowerCase()}`)}`
