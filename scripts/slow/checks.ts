/** Lists the slow checks: the slow tests of each test file, and the scripts of package.json that take turns with them. */
import { findTaggedFiles } from '../../test/setup/tagged-files.ts'

/** `.ci/tools.sh` has a function `need_NAME` for each. */
export type Need =
  | 'browsers'
  | 'curl'
  | 'go'
  | 'java'
  | 'kcat'
  | 'librdkafka'
  | 'mongodb'
  | 'mysql'
  | 'namespaces'
  | 'node24'
  | 'openssl'
  | 'postgres'
  | 'python'
  | 'redis'
  | 'registry'
  | 'wine'

export interface Check {
  /** The path of a test file, or a word. */
  readonly name: string
  /** What it needs beside Node. */
  readonly needs: readonly Need[]
  /** A script of package.json and its arguments. A test file has none. */
  readonly script?: readonly string[]
  /** It gets other generated cases each time, unless `TEST_SEED` is set. */
  readonly hasNewSeed?: boolean
}

const DATABASES: readonly Need[] = ['redis', 'postgres', 'mongodb', 'mysql']
const ALL_TOOLS: readonly Need[] = [...DATABASES, 'namespaces', 'java', 'python', 'openssl', 'registry']

/** What the slow tests below a path need. The longest path decides, so tests need only Node only if that is declared. */
const NEEDS_OF_TESTS: Readonly<Record<string, readonly Need[]>> = {
  'test/': ALL_TOOLS,
  'test/api/': [],
  'test/api/vitest/commands.test.ts': ['namespaces'],
  'test/backend/running/kfake.test.ts': ['go', 'registry'],
  'test/backend/served/': [],
  'test/base/': [],
  'test/campaign/': [],
  'test/campaign/subjects/process/': ALL_TOOLS,
  'test/checkers/': [],
  'test/cli/check/': [],
  'test/conformance/': [],
  'test/history/': [],
  'test/kafka/': [],
  'test/nemesis/': [],
  'test/plan/': [],
  'test/released/': [],
  'test/replay/': [],
  'test/reports/': [],
  'test/reports/causes/stall-causes.test.ts': ['namespaces'],
  'test/reports/story/joined-writes.test.ts': DATABASES,
  'test/service/conditions/': [],
  'test/service/conditions/time.test.ts': ['redis'],
  'test/service/hosting/operations/': [],
  'test/service/hosting/traffic/': [],
  'test/service/verdict/': [],
  'test/stored/': [],
  'test/trial/': [],
  'test/trial/verdict-from-records.test.ts': ['namespaces'],
  'test/workloads/': [],
  'test/workloads/user/newer-node.test.ts': ['registry'],
}

const script = (name: string, line: string, ...needs: Need[]): Check => ({ name, needs, script: line.split(' ') })
const e2e = (name: string, line: string, ...needs: Need[]): Check => script(name, `test:e2e ${line}`, ...needs)
const withNewSeed = (check: Check): Check => ({ ...check, hasNewSeed: true })

const database = (store: Need): Check => e2e(store, `stores --store ${store} --seeds 4 --repeats 2`, store, 'registry')
const language = (name: string, need: Need): Check =>
  e2e(name, `languages --repeats 1 --rounds 8 --no-limits --only ${name}`, need, 'namespaces', 'registry')
const libraries = (name: string, bugs: string, ...needs: Need[]): Check =>
  e2e(`libraries-${name}`, `libraries --only ${bugs}`, ...needs, 'registry')
const onRealBrokers = (part: string, ...flags: string[]): Check =>
  e2e(`real-brokers-${part}`, ['kafka --parts', part, ...flags].join(' '), 'java', 'registry')

const STATE = 'state --parallel 2'
const AS_COMMANDS = `${STATE} --runtime command`
// `causes` finds the other mistakes.
const OTHER_MISTAKES = 'audit-repeats one-kind-loses window-in-memory'
const ADD_ONS = '@confluentinc/kafka-javascript@1.9.1 node-rdkafka@3.6.1'

/** Most get fewer trials than their defaults, because a whole round must fit into six hours on two cores. */
const SCRIPTS: readonly Check[] = [
  withNewSeed(script('new-seed', 'test')),
  e2e('kraft', 'campaign --share 4'),
  e2e('zookeeper', 'campaign --metadata zookeeper --share 4'),
  e2e('known-issues', 'known-issues --seeds 500'),
  e2e('known-issues-zookeeper', 'known-issues --metadata zookeeper --seeds 300'),
  e2e('wire', 'wire --seeds 100'),
  e2e('nodes', 'nodes', 'registry'),
  e2e('fuzz', 'fuzz'),
  e2e('guarantees', 'counterexamples'),
  e2e('porcupine', 'porcupine', 'go', 'registry'),
  e2e('services', 'services --seeds 10 --no-nodes --parts trials,twin,client-fault', 'registry'),
  e2e('first-steps', 'services --no-nodes --parts digests,first-steps --only billing-nest', 'registry'),
  script('causes', 'bench:detection:services --causes --anew', 'registry'),
  e2e('state-faulty', `${STATE} --only ${OTHER_MISTAKES}`, 'redis', 'registry'),
  e2e('state-correct', `${STATE} --correct --seeds 4`, 'redis', 'registry'),
  e2e('state-faulty-commands', `${AS_COMMANDS} --only half-deleted stock-after-marker`, 'namespaces', 'registry'),
  e2e(
    'state-correct-commands',
    `${AS_COMMANDS} --rounds 8 --only dead-letters-correct retry-topic-correct`,
    'namespaces',
    'registry',
  ),
  e2e('combinations', 'combinations --random 2 --mistakes 1 --no-reduce', 'redis', 'registry'),
  e2e('pins', 'pins', 'registry'),
  withNewSeed(e2e('postgres', 'postgres 300', 'postgres')),
  database('redis'),
  database('mongodb'),
  database('mysql'),
  e2e('outbox', 'outbox --rounds 8', 'postgres', 'java', 'python', 'curl', 'namespaces', 'registry'),
  language('python', 'python'),
  language('go', 'go'),
  language('spring', 'java'),
  language('streams', 'java'),
  language('confluent', 'librdkafka'),
  e2e('librdkafka', 'librdkafka --seeds 10', 'registry'),
  withNewSeed(
    e2e('librdkafka-native', `librdkafka --parts native --programs 60 --only ${ADD_ONS}`, 'librdkafka', 'registry'),
  ),
  onRealBrokers('witnesses', '--row acks-1'),
  onRealBrokers('defect'),
  onRealBrokers('billing'),
  onRealBrokers('campaign', '--seeds 2'),
  onRealBrokers('signals'),
  e2e('cluster', 'cluster', 'java', 'registry'),
  script('reproducers', 'reproduce', 'java', 'registry'),
  script('conformance', 'conform --conversations 90', 'java', 'registry'),
  script('conformance-zookeeper', 'conform --metadata zookeeper --conversations 40', 'java', 'registry'),
  e2e('clients', 'clients --one-each', 'java', 'python', 'go', 'kcat', 'registry'),
  libraries('librdkafka', 'librdkafka-4249', 'python'),
  libraries('franz-go', 'franz-go-1217', 'go'),
  libraries('platformatic', 'platformatic-223'),
  libraries('aimed', 'kafkajs-1384 librdkafka-4637 kafka-python-1853', 'python'),
  e2e('advice', 'advice', 'java', 'python', 'go', 'namespaces', 'registry'),
  e2e('fleet', 'fleet --trials 120 --defect KAFKA-13790', 'redis', 'openssl'),
  e2e('browser', 'browser', 'browsers', 'registry'),
  e2e('install', 'install', 'registry'),
  e2e('runners', 'runners', 'python', 'namespaces', 'registry'),
  // The latest Vitest does not run on Node 20.
  e2e('versions', 'versions', 'node24', 'registry'),
  e2e('windows', 'windows', 'wine', 'registry'),
  {
    name: 'docs',
    needs: ['java', 'python', 'go', 'postgres', 'redis', 'namespaces', 'registry'],
    // .ci/run has the two commands that are skipped.
    script: ['test:e2e', 'docs', '--skip', 'npm ci', 'npm test'],
  },
  e2e('site', 'site', 'registry'),
]

export function needsOfTests(file: string): readonly Need[] {
  const paths = Object.keys(NEEDS_OF_TESTS).filter(path => file.startsWith(path))
  return NEEDS_OF_TESTS[paths.toSorted((a, b) => b.length - a.length)[0]!]!
}

export function slowChecks(root: string): Check[] {
  return [...findTaggedFiles(root).longFiles.map(name => ({ name, needs: needsOfTests(name) })), ...SCRIPTS]
}
