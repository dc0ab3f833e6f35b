/** Defines which folder may import which. `architecture.test.ts` checks it. Paths leave out `src/`. */

/** A folder may import only from the layers below its own. Imports of types count, too. */
export const LAYERS: readonly (readonly string[])[] = [
  ['commonjs'],
  ['cli', 'vitest', 'index.ts', 'register.ts'],
  ['campaign', 'init'],
  ['subjects'],
  ['replay'],
  ['trial', 'service'],
  ['backend'],
  ['workloads', 'reports'],
  ['checkers', 'plan', 'sim'],
  ['nemesis', 'trace'],
  ['kafka'],
  ['sim-api', 'formats'],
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
    mustNotImport: ['kafka', '!kafka/protocol', 'nemesis', 'trace'],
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
    folders: ['service/verdict', 'service/baseline', 'service/observation', 'service/traffic'],
    mustNotImport: ['service/runtime/node', 'service/runtime/process', 'service/databases', 'service/workload'],
  },
  {
    name: 'only the code that starts a simulation uses the simulator, and all other code uses `sim-api`',
    folders: [...ALL, '!sim', '!backend', '!trial', '!service/databases', '!cli'],
    mustNotImport: ['sim'],
  },
  {
    name: 'simulated code uses no real brokers or processes, and no readers of configuration files',
    folders: [
      'kafka',
      'sim',
      'nemesis',
      'plan',
      'checkers',
      'backend/simulated',
      'service/runtime/node',
      'trial',
      '!trial/confirm',
    ],
    mustNotImport: ['backend/kafka', 'backend/running', 'backend/processes', 'service/runtime/process', 'formats'],
  },
]
