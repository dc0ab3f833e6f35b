/** The options of the commands that have no file of their own here. */
import { resolve } from 'node:path'
import tokens from '../../released/ccbae3c2/tokens.json' with { type: 'json' }
import { type Comparison, each, type Form } from './form.ts'
import { CONFIG_ACTS, NO_REPORT_ACTS, OUT_ACTS, REPORTER_ACTS } from './project.ts'
import { consented, SMALL } from './run-forms.ts'

const RUN = 'in/runs/unseen'
const CONFIG = '--config other.mjs'
const GUARANTEES = '--acks 1 --unclean --no-idempotence --lossy-crashes 3'
const OF_KAFKA = `${GUARANTEES} --replication-factor 1 --min-insync-replicas 1 --no-retries --max-in-flight 1
  --isolation read_committed --equal-values --log-start x-0=1 --drained`
const OF_OTHER_CHECKERS = `--consistency-model serializable --version-orders wfr-keys --linearizable --duplicates
  --semantics at-most-once --total 1 --accounts a --negative-balances`

/** Without `--out`, there is no latest run. */
const findsRun = (line: string): Comparison => [line, { ...CONFIG_ACTS, '--out in/runs': /^exit 64/ }]

const DOCTOR_OF_PROCESS = 'doctor copier --config namespace.mjs'
const TIME_ACTS = { '--time 1ms': /the time was up/ }
const OWN_FAILURE = { first: `replay abc --workload own ${SMALL} --no-report --write own.json` }
const WAITING = /waiting for campaigns on redis:/

const READING: readonly Comparison[] = [
  ...each('check in/backwards --model register', '--any-times'),
  ...each('check in/stale --model register --input-format edn', '--input-format jsonl'),
]

/** They replace the history. check-dumps.test.ts tests their effect. */
const OF_DUMPS = '--input in/set --output in/queue --id value.id --output-id key'

export const CHECK_FORMS: readonly Form[] = [
  {
    command: 'check',
    of: 'a history of Kafka',
    acts: [
      ...each('check in/unread --checkers kafka', `${GUARANTEES} --drained --reporter json`),
      ...each('check in/set', '--checkers set'),
      ...each('check in/unread --lossy-crashes 1', '--replication-factor 1 --min-insync-replicas 1'),
      ...each('check in/unread --no-idempotence', '--no-retries --max-in-flight 1'),
      ...each('check in/unread --drained', '--no-drained --log-start x-0=2'),
      ...each('check in/equal', '--equal-values'),
      ...each('check in/aborted', '--isolation read_committed'),
      ...READING,
    ],
    warns: `${CONFIG} ${OF_OTHER_CHECKERS} --follower-reads --model register --initial 0 --engine search --explain
      --independent`,
    alsoWarns: [['check in/unread', '--no-independent']],
    refuses: OF_DUMPS,
    inProcesses: [
      ['check in/unread', TIME_ACTS],
      ['check in/cycle', { '--budget 1': /limit of 1 step/ }],
    ],
  },
  {
    command: 'check',
    of: 'other histories',
    acts: [
      ...each('check in/written --model register', '--explain --reporter json'),
      ...each('check in/queue --model register', '--model fifo-queue'),
      ...each('check in/stale --model register --engine search', '--budget 1'),
      ...each('check in/stale --model register --budget 1', '--engine search'),
      ...each('check in/unwritten --model register', '--initial 5'),
      ...each('check in/keyed --model register', '--no-independent'),
      ...each('check in/keyed --model register --no-independent', '--independent'),
      ...each('check in/registers --checkers rw-register', '--consistency-model serializable'),
      ...each(
        'check in/registers --checkers rw-register --consistency-model serializable',
        '--version-orders sequential-keys',
      ),
      ...each('check in/set --checkers set-full', '--linearizable --checkers set'),
      ...each('check in/queue --checkers total-queue', '--duplicates'),
      ...each('check in/pipeline --checkers exactly-once', '--semantics at-most-once --no-drained'),
      ...each('check in/bank --checkers bank', '--total 1 --accounts a --negative-balances'),
      ...READING,
    ],
    warns: `${CONFIG} ${OF_KAFKA} ${OF_OTHER_CHECKERS} --follower-reads`,
    refuses: OF_DUMPS,
    inProcesses: [['check in/written --model register', TIME_ACTS]],
  },
]

export const TOOL_FORMS: readonly Form[] = [
  {
    command: 'report',
    acts: [
      findsRun('report'),
      [`report ${RUN}`, REPORTER_ACTS],
      ['report in/runs/copier', { '--token': /^r2-[\w-]+$/m }],
    ],
    inProcesses: [
      [
        'report',
        { '--open': /^file noted.*report\.html/m },
        { first: `replay abc --workload own ${SMALL}`, env: { BROWSER: 'node in/note.cjs' }, preload: 'attached.cjs' },
      ],
    ],
  },
  { command: 'why', acts: [findsRun('why latest'), ...each(`why ${RUN}`, '--event 2.9206s')] },
  {
    command: 'trace',
    acts: [
      findsRun('trace latest'),
      ...each(
        `trace ${RUN} --from 1s --to 3s`,
        '--host broker-1 --from 2s --to 2s --about orders-0 --kind fault --messages --all --reporter jsonl=events',
      ),
    ],
  },
  {
    command: 'shrink',
    acts: [
      [
        `shrink ${RUN} --shrink-budget 1`,
        {
          ...CONFIG_ACTS,
          ...OUT_ACTS,
          '--write w.json': /^file w.json/m,
          '--shrink-budget 3': /\b3 executions/,
          '--anomaly leader-completeness': /^FAIL leader-completeness/m,
        },
      ],
    ],
    inProcesses: [['shrink in/unharmed.trial.json --shrink-budget 2', { '--follow': /^FAIL candidate-completeness/m }]],
  },
  {
    command: 'diff',
    acts: [findsRun('diff latest latest'), ...each(`diff ${RUN} in/fixed.trial.json`, '--context 1')],
  },
  {
    command: 'confirm',
    // Real brokers cannot run this plan, so none is started.
    acts: [
      [
        `confirm '${resolve('test/corpus/known-last-replica-standing.trial.json')}'`,
        { ...CONFIG_ACTS, ...REPORTER_ACTS },
      ],
    ],
    alsoWarns: [[`confirm ${tokens.clusters['broker-disk']} --kafka-home missing`, '--no-report']],
    inProcesses: [
      ['confirm own.json', { ...OUT_ACTS, '--tries 2': /^try 1 of 2:/m }, OWN_FAILURE],
      ['confirm own.json', NO_REPORT_ACTS, OWN_FAILURE],
      [
        'confirm own.json --kafka-home in/old',
        { '--kafka-home in/new': /^file noted.*new\/kafka_/m },
        {
          ...OWN_FAILURE,
          env: { JAVA_HOME: '{project}/in/jdk', NOTED: '{project}/noted.txt', XDG_CACHE_HOME: '{project}/reports' },
        },
      ],
    ],
  },
  { command: 'explain', of: 'a run', acts: [findsRun('explain latest')] },
  { command: 'explain', of: 'a name', acts: [], line: 'explain unseen', warns: `${CONFIG} --out out` },
  { command: 'list', of: 'runs', acts: each('list runs', '--out in/runs --reporter json'), warns: CONFIG },
  {
    command: 'list',
    of: 'workloads',
    acts: each('list workloads', `${CONFIG} --reporter json=list`),
    warns: '--out out',
  },
  { command: 'list', of: 'faults', acts: each('list faults', '--reporter markdown'), warns: `${CONFIG} --out out` },
  {
    command: 'merge',
    acts: [
      [
        'merge in/shard.jsonl',
        {
          ...REPORTER_ACTS,
          '--marks': /^.{0,20}raft-leader-change/m,
          '--require-marks in/marks.json': /isr-shrink.*\b999\b/,
        },
      ],
      ['merge in/shard.jsonl', OUT_ACTS],
      ['merge in/shard.jsonl --out seeds', { [CONFIG]: /other\.mjs/ }],
      ['merge in/unknown.jsonl', { '--unknown warn': /^exit 2/ }],
      ['merge in/bug.jsonl', { '--fail-on-cluster-bug': /^exit 1/ }],
    ],
  },
  {
    command: 'corpus add',
    acts: [
      findsRun('corpus add latest'),
      [
        `corpus add ${RUN}`,
        { '--dir plans': /^file plans\//m, '--name mine': /^file \S+mine/m, '--note mauve': /"mauve"/ },
      ],
    ],
  },
  {
    command: 'corpus run',
    acts: [
      ['corpus run', { '--dir in/plans': /^1 plan, /m }],
      ['corpus run --dir in/plans', { ...CONFIG_ACTS, ...REPORTER_ACTS }],
    ],
  },
  {
    command: 'corpus prune',
    acts: [...each('corpus prune', '--dir .'), ['corpus prune --dir in/plans', CONFIG_ACTS]],
  },
  {
    command: 'snapshot',
    // Each line ends before it connects. test/backend/running/snapshot.test.ts has the brokers.
    acts: [
      ['snapshot --out a.json', { '--bootstrap-server a': /takes HOST:PORT/ }],
      ['snapshot --bootstrap-server a', { '--out a.json': /takes HOST:PORT/ }],
      ['snapshot --bootstrap-server localhost:1 --out none/a.json', { '--command-config absent': /absent/ }],
    ],
    warns: CONFIG,
  },
  {
    command: 'convert',
    acts: [
      ...each('convert in/stale converted', '--output-format edn'),
      ...each('convert in/stale converted --input-format edn', '--input-format jsonl'),
      ...each('convert in/backwards converted', '--any-times'),
    ],
    warns: CONFIG,
  },
  {
    command: 'init',
    acts: [
      [
        'init --no-try --config new.mjs',
        {
          '--config mine.mjs': /^file mine.mjs/m,
          '--workflow': /^file .github/m,
          '--record in/order.json': /^file .*order\.json/m,
        },
      ],
    ],
    warns: '--allow-unisolated --allow-real-servers',
    inProcesses: [
      ['init --config new.mjs -- node in/note.cjs tried', { '--no-try': /^file noted/m }],
      ['init --no-try --config new.mjs -- node in/note.cjs', { '--metadata zookeeper': /^file new.mjs .*zookeeper/m }],
      ['init --no-try --config new.mjs', { '--service in/commits-last.cjs': /^file new.mjs .*commits-last/m }],
      [
        'init --no-try --config new.mjs',
        {
          '--env-file in/variables.env': /^file new.mjs .*variables\.env/m,
          '--env SHADE=teal': /^file new.mjs .*SHADE/m,
          "--setup 'node seed.js'": /^file new.mjs .*seed\.js/m,
          "--request 'POST /mauve=in/order.json'": /^file new.mjs .*\/mauve/m,
          "--program 'orders=ruby orders.rb' 'stock=ruby stock.rb'": /^file new.mjs .*'ruby','stock.rb'/m,
        },
      ],
    ],
  },
  {
    command: 'doctor',
    acts: [],
    line: 'doctor',
    inProcesses: [
      ['doctor simulated', { '--json': /"stages"/, '--out logs': /^file logs\//m }],
      ['doctor simulated', CONFIG_ACTS],
      ['doctor simulated', { '--metadata zookeeper': /zookeeper/i }],
      consented(`${DOCTOR_OF_PROCESS} --isolate`),
      [DOCTOR_OF_PROCESS, { '--isolate': /are not isolated/ }],
      // Without programs on the PATH, isolation is not available.
      [
        `${DOCTOR_OF_PROCESS} --isolate`,
        { '--allow-real-servers': /^file noted/m },
        { env: { PATH: '{project}', CACHE: '{redis}' } },
      ],
    ],
  },
  {
    command: 'worker',
    acts: [],
    line: 'worker',
    inProcesses: [
      ['worker', { '--redis {redis}': WAITING }, { until: WAITING }],
      ['worker --redis {redis} --jobs 1', { ...CONFIG_ACTS, '--jobs 3': /with 3 threads/ }, { until: WAITING }],
    ],
  },
]

/** These options set up the output of every command in the same way, so one command shows each of them. */
export const OUTPUT_FORM: Form = {
  command: 'every command',
  acts: [
    ...each('convert in/stale converted', '--quiet'),
    ...each('check in/stale --model register', '--color always'),
    [`shrink ${RUN} --shrink-budget 1 --progress counter`, { '--progress none': /shrinking \d+\// }],
    ['list nothing', { '--verbose': /^exit 64[^]*\n +at / }],
  ],
}
