/** The options of `trial replay` for each kind of run, and of `trial client`, which has tokens of its own. */
import { deflateRawSync } from 'node:zlib'
import type { ExperimentFault } from '../../../src/plan/sweep/fault-catalogue.ts'
import { libraryToken } from '../../../src/campaign/subjects/client/live/library-token.ts'
import { CONSENT_FLAGS } from '../../../src/cli/isolation-flags.ts'
import { experimentToken } from '../../../src/stored/tokens/experiment-token.ts'
import tokens from '../../released/ccbae3c2/tokens.json' with { type: 'json' }
import type { Form, ProcessComparison } from './form.ts'
import { CLUSTER_BUG_ACTS, CONFIG_ACTS, NO_REPORT_ACTS, OUT_ACTS, REPORTER_ACTS } from './project.ts'
import { CONDITIONS, consented, GENERATING, ISOLATION, PLAN_EFFECTS } from './run-forms.ts'
import { SCENARIO, SERVICE, SMALL, VARIANT } from './run-forms.ts'

const OF_SEEDS = `${GENERATING} ${SCENARIO} ${CONDITIONS}
  --faults crash --metadata zookeeper --derived d1 --input a --workload own --no-risks`
const OF_PLANS = '--fix KAFKA-14359 --exact --write plan.json --until 1s --step --what-if 1 --inspect-brk'
const PROGRAMS = '--producer p --consumer c --outage 1s --recovery 1s'
/** A program that ends at once, so that the verdict is soon unknown. */
const BRIEF = "--producer 'node in/note.cjs first'"
const PROGRAMS_ACT = {
  ...REPORTER_ACTS,
  "--producer 'node in/note.cjs second'": /^file noted.*second/m,
}
const FAILING = { ...REPORTER_ACTS, ...OUT_ACTS, "--producer 'node in/producer.cjs'": /FAIL lost-write/ }
const CONSUMER_ACTS = { "--consumer 'node in/note.cjs consumer'": /^file noted.*consumer/m }
const LOSING = "--producer 'node in/producer.cjs'"

const processToken = (fault: ExperimentFault): string =>
  experimentToken({
    workload: 'copier',
    anomaly: 'never-handled',
    instances: 1,
    experiments: [[{ fault, point: 'before Produce invoices' }]],
  })
const clientToken = (fault: ExperimentFault, ...points: string[]): string =>
  libraryToken({
    anomaly: 'lost-write',
    seed: 'a',
    metadata: 'kraft',
    experiments: points.map(point => [{ fault, point }]),
  })

const DELAY = clientToken('delay', 'after Produce')
const IN_NAMESPACE = `replay ${processToken('kill')} --config namespace.mjs`
const DERIVED = `d1${deflateRawSync('{"options":{"chaosMs":700}}').toString('base64url')}`
/** With this config every check passes, and the service commits last. */
const CHANGED = '--config in/changed.mjs --no-report'
const CLUSTER_BUG = `replay abc --workload own --defect KAFKA-13790 --faults crash --brokers 3 ${CHANGED}`

const consents = (line: string): ProcessComparison[] =>
  CONSENT_FLAGS.map(flag => consented(`${line} --producer '/bin/sh -c :'`, flag))

const comparesRuns = (line: string): ProcessComparison => [
  `${line} --what-if 0`,
  { '--what-if 2': /^file \S+report.json 2 runs/m },
]
const reports = (line: string): ProcessComparison[] => [
  [line, { ...CONFIG_ACTS, ...OUT_ACTS, '--trace off': PLAN_EFFECTS['--trace off'] }],
  [line, NO_REPORT_ACTS],
]
const waits = (line: string): ProcessComparison[] => [
  [`${line} --producer 'node in/timing-producer.cjs' --outage 100ms`, { '--outage 6s': /^file noted.*waited/m }],
  [`${line} --producer 'node in/idle.cjs' --recovery 100ms`, { '--recovery 1s': /within 1(?:\.0)? s/ }],
]
const limits = (line: string): ProcessComparison[] =>
  ['--time 1s', '--max-failures 1'].map(option => [
    `${line} ${LOSING} --progress counter`,
    { [option]: /^2 of \d+:/m },
    { until: /^2 of/m },
  ])

function ofPlan(
  of: string,
  line: string,
  effects: Form['acts'][number][1],
  refuses: string,
  further: readonly ProcessComparison[],
): Form {
  const unused = line.includes('--workload')
    ? `--exotic --fault-rate high --input a --no-risks ${CONDITIONS} ${VARIANT}`
    : '--fail-on-cluster-bug'
  const reported = `${line} --what-if 0`
  return {
    command: 'replay',
    of,
    acts: [
      [`${line} --no-report`, { '--until 100ms': /^exit 0/ }],
      [reported, { ...CONFIG_ACTS, ...REPORTER_ACTS, ...OUT_ACTS, ...effects, '--write w.json': /^file w.json/m }],
      [line, NO_REPORT_ACTS],
    ],
    warns: `${ISOLATION} ${PROGRAMS} --exact ${unused}`,
    refuses: `${SERVICE} ${refuses}`,
    inProcesses: [
      [`${line} --no-report`, { '--step': /^exit 0[^]*\d\.\d{6}s/ }, { input: 'n\nq\n' }],
      [`${line} --no-report`, { '--inspect-brk 0': /^Debugger listening/m }, { until: /waiting for a debugger/ }],
      ...further,
    ],
  }
}

const { '--fix KAFKA-14359': fixed, '--trace off': traced } = PLAN_EFFECTS
const releasedToken = tokens.runs.find(({ run }) => run.startsWith('r2-'))!.run

export const REPLAY_FORMS: readonly Form[] = [
  ofPlan('a plan', 'replay in/runs/unseen', { '--fix KAFKA-14359': fixed, '--trace off': traced }, OF_SEEDS, [
    [`replay bug.json ${CHANGED}`, CLUSTER_BUG_ACTS, { first: `${CLUSTER_BUG} --write bug.json` }],
    [`replay in/unfired.trial.json ${CHANGED}`, { '--exact': /^exit 0/ }],
    comparesRuns('replay in/runs/unseen'),
  ]),
  ofPlan(
    'a seed',
    `replay abc --workload own ${SMALL}`,
    { ...PLAN_EFFECTS, '--configuration acks-0': /"acks":0/, '--ops 30': /"operations":.*"id":15\b.*"faults"/ },
    '',
    [
      [
        `replay abc --workload simulated --no-report ${CONDITIONS} --faults none`,
        { [SCENARIO]: /crashes and restarts/ },
      ],
      comparesRuns('replay abc --workload own --faults crash --brokers 3'),
      [CLUSTER_BUG, CLUSTER_BUG_ACTS],
      [
        `replay abc --workload own ${SMALL} --what-if 0`,
        {
          '--workload produce-consume': /"workload":"produce-consume"/,
          '--metadata zookeeper': /"host":"zookeeper/,
          [`--derived ${DERIVED}`]: /"chaosUs":700000/,
        },
      ],
      [`${CLUSTER_BUG} --write w.json`, { '--checkers black-box': /^NOT YOUR CODE/m }],
      [`${CLUSTER_BUG} --write w.json`, { '--fault-rate high': /(?:"action":.*?){15}/ }],
    ],
  ),
  {
    command: 'replay',
    of: 'a token of real processes',
    acts: [[`replay ${releasedToken} --config in/brief.mjs`, REPORTER_ACTS]],
    warns: PROGRAMS,
    refuses: `${OF_SEEDS} ${OF_PLANS} ${SERVICE}`,
    inProcesses: [
      ...reports(`replay ${processToken('kill')}`),
      [`replay ${processToken('crash')} --no-report`, CLUSTER_BUG_ACTS, { preload: 'defect.cjs' }],
      consented(`${IN_NAMESPACE} --isolate`),
      [IN_NAMESPACE, { '--isolate': /are not isolated/ }],
      // Without programs on the PATH, isolation is not available.
      [
        `${IN_NAMESPACE} --isolate`,
        { '--allow-real-servers': /^file noted/m },
        { env: { PATH: '{project}', CACHE: '{redis}' } },
      ],
    ],
  },
  {
    command: 'replay',
    of: 'a token of a client library',
    acts: [
      [`replay ${tokens.client} ${BRIEF}`, PROGRAMS_ACT],
      [`replay ${tokens.client}`, CONSUMER_ACTS],
    ],
    warns: '--isolate',
    refuses: `${OF_SEEDS} ${OF_PLANS} ${SERVICE}`,
    inProcesses: [
      ...consents(`replay ${tokens.client}`),
      ...waits(`replay ${DELAY}`),
      ...reports(`replay ${tokens.client} ${LOSING}`),
      [
        `replay ${clientToken('crash', 'before Produce')} --producer 'node in/honest-producer.cjs' --no-report`,
        CLUSTER_BUG_ACTS,
        { preload: 'defect.cjs' },
      ],
    ],
  },
  {
    command: 'client',
    of: 'a sweep',
    acts: [
      [
        `client ${BRIEF} -x 1 --progress counter`,
        {
          ...FAILING,
          '--faults cut': /^1 of \d+: cut/m,
          '--seed mauve': /seed mauve/,
          '--metadata zookeeper': /zookeeper/i,
        },
      ],
      ['client', CONSUMER_ACTS],
    ],
    warns: '--config other.mjs',
    inProcesses: [
      ...consents('client'),
      ...waits('client --seed a --faults delay'),
      ...limits('client --seed a --faults cut'),
      [
        `client --seed a --faults none ${LOSING} --progress counter`,
        { '--random 3': /^1 of 3: random/m },
        { until: /^1 of/m },
      ],
      [
        `client --seed a --faults none ${LOSING} --progress counter`,
        { '--conditions kafkaOutage=2s': /^1 of 1: .*2 s/m },
        { until: /^1 of/m },
      ],
      ["client --consumer 'node in/note.cjs consumer'", { '--calls seek': /reported.*seek|seek.*reported/ }],
    ],
  },
  {
    command: 'client',
    of: 'a token',
    acts: [
      [`client ${tokens.client} ${BRIEF}`, FAILING],
      [`client ${tokens.client}`, CONSUMER_ACTS],
    ],
    warns: '--config other.mjs --faults cut --conditions none --calls all --random 1 --seed b --metadata zookeeper',
    inProcesses: [
      ...consents(`client ${tokens.client}`),
      ...waits(`client ${DELAY}`),
      ...limits(`client ${clientToken('cut', 'before Produce', 'after Produce')}`),
    ],
  },
]
