/** Defines which folder may import which. `architecture.test.ts` checks it. Paths leave out `src/`. */

/** A folder may import only from the layers below its own. Imports of types count, too. */
export const LAYERS: readonly (readonly string[])[] = [
  ['api'],
  ['cli', 'index.ts'],
  ['init'],
  ['campaign'],
  ['replay'],
  ['trial'],
  ['stored'],
  ['service'],
  ['backend', 'register.ts'],
  ['workloads', 'reports'],
  ['formats'],
  ['definition'],
  ['checkers', 'plan'],
  ['nemesis'],
  ['kafka'],
  ['simulator'],
  ['catalogue'],
  ['config', 'history'],
  ['base'],
]

/** In both lists, a path that begins with `!` is an exception. */
interface Rule {
  readonly name: string
  readonly folders: readonly string[]
  readonly mustNotImport: readonly string[]
}

const ALL = LAYERS.flat()

/** These rules forbid imports that the order of the layers would allow. */
export const RULES: readonly Rule[] = [
  {
    name: 'checkers share only the protocol with the cluster, and know nothing of planned faults',
    // Otherwise the protocol could pass the code of a broker on to the checkers.
    folders: ['checkers', 'kafka/protocol'],
    mustNotImport: ['kafka', '!kafka/protocol', 'nemesis', 'simulator/trace'],
  },
  {
    name: 'the cluster and the reference clients cannot write the history by which they are checked',
    folders: ['kafka', '!kafka/wire'],
    mustNotImport: ['history', 'kafka/wire'],
  },
  {
    name: 'clients, faults and workloads cannot read the state of servers',
    folders: ['kafka/rpc', 'kafka/client', 'kafka/wire', 'nemesis', 'plan', 'workloads', 'service'],
    mustNotImport: ['kafka', '!kafka/protocol', '!kafka/rpc', '!kafka/client', '!kafka/wire'],
  },
  {
    name: 'the verdict on a service does not depend on its runtime',
    folders: ['service/verdict', 'service/hosting/traffic'],
    mustNotImport: ['service/hosting/node', 'service/hosting/process', 'service/databases', 'service/hosting/workload'],
  },
  {
    name: 'a verdict reads the records of runs, and cannot reach a running trial',
    // The order of the layers keeps `checkers` and `reports` from all of these.
    folders: [
      'service/record',
      'service/verdict',
      'workloads/user/user-result.ts',
      'workloads/user/operations/crashes.ts',
      'workloads/user/operations/final-operations.ts',
      'workloads/user/operations/recovery.ts',
      'workloads/user/scripts/finished-trial.ts',
      'workloads/user/scripts/result-mistakes.ts',
      'workloads/user/scripts/run-checkers.ts',
      'workloads/user/scripts/user-check.ts',
    ],
    mustNotImport: [
      'workloads/run-state.ts',
      'workloads/user/user-state.ts',
      'service/references',
      'service/hosting',
      // The verdict shares types, constants and pure functions with these, none of which imports the state of a run.
      '!service/hosting/api/service-api.ts',
      '!service/hosting/coverage/code-outline.ts',
      '!service/hosting/coverage/known-writes.ts',
      '!service/hosting/injection/sent-writes.ts',
      '!service/hosting/requests/exchange.ts',
      '!service/hosting/requests/http-messages.ts',
      '!service/hosting/shown-body.ts',
      '!service/hosting/shown-headers.ts',
      '!service/hosting/traffic/client-stalls.ts',
    ],
  },
  {
    name: 'the record of a run holds no result of the verdict',
    folders: ['service/record'],
    mustNotImport: ['service/verdict'],
  },
  {
    name: 'the code that asks for reference runs gets their records, and not their state',
    folders: ['service/references', 'workloads/user/suite-references.ts'],
    mustNotImport: ['workloads/user/user-state.ts', 'service/hosting/service-state.ts', 'service/databases'],
  },
  {
    name: 'only the code that starts a simulation uses its kernel, and all other code uses `simulator/api`',
    folders: [...ALL, '!simulator/kernel', '!backend', '!trial', '!service/databases', '!cli'],
    mustNotImport: ['simulator/kernel'],
  },
  {
    name: 'simulated code uses no real brokers or processes, and no readers of configuration files',
    folders: [
      'kafka',
      'simulator',
      'nemesis',
      'plan',
      'checkers',
      'backend/simulated',
      'service/hosting/node',
      'trial',
      '!trial/confirm',
      '!trial/process',
    ],
    mustNotImport: ['backend/kafka', 'backend/running', 'backend/processes', 'service/hosting/process', 'formats'],
  },
  {
    name: 'the cluster, the nemesis and the interface of the simulator do not read the trace',
    folders: ['kafka', 'nemesis', 'simulator/api'],
    mustNotImport: ['simulator/trace'],
  },
  {
    name: 'the timeline and the descriptions of events depend only on the trace',
    folders: ['reports/trace'],
    mustNotImport: ['reports', '!reports/trace', 'checkers', 'nemesis', 'plan', '!plan/shrink/describe-choice.ts'],
  },
  {
    name: 'subjects and `init` do not depend on the campaigns and commands that use them',
    folders: ['campaign/subjects', 'init'],
    mustNotImport: ['campaign', '!campaign/subjects', 'simulator/kernel'],
  },
  {
    name: 'the exports for Vitest depend on no command and on no other entry point',
    folders: ['api/vitest'],
    mustNotImport: ['api/commonjs', 'cli', 'index.ts', 'register.ts'],
  },
]
