/**
 * The options of `trial run`, for each kind of subject. Real runs show what reaches plans, processes and files.
 * `--print-config` shows the limits that the campaign receives, and the campaign's own tests show that it keeps them.
 */
import { type Comparison, each, type Form, type ProcessComparison } from './form.ts'
import { CONFIG_ACTS, OUT_ACTS, REPORTER_ACTS } from './project.ts'

export const SERVICE = `--feed orders --writes invoices --value {id} --header a=b --env A=b --instances 1 --postgres
  --allow handled-twice`
export const ISOLATION = '--isolate --allow-unisolated --allow-real-servers'
export const SCENARIO = "--scenario 'kill before OffsetCommit'"
export const CONDITIONS = '--conditions none'
export const VARIANT = '--variant large-amounts'
const PLAN = '--brokers 4 --fault-rate high --sim-time 1s --ops 7 --configuration safe --beyond-budget'
const SIMULATOR = '--defect KIP-101 --fix KAFKA-14359'
export const GENERATING = `${PLAN} --defect KIP-101 --wire bytes --exotic --checkers black-box ${VARIANT}`
/** Nothing connects to this address, because no campaign starts. */
const REPEATABLE = `--redis redis://127.0.0.1:1 --verify-determinism --search learning --corpus in/search.json
  --save-corpus saved.json`
const LIMITS = `--time 5s --until-failure --max-failures 3 --seed b --shard 2/2 --unknown warn --profile short
  --require-marks in/marks.json --out out --no-report --trace off --faults network`
const SIMULATED = `--seeds 3 --jobs 77 --checkers black-box --config other.mjs ${PLAN}`
const SIMULATION = `${SIMULATOR} --wire bytes --metadata zookeeper --no-shrink --shrink-budget 9`

/** `--faults none` and `--brokers 1` keep the run without options short. */
export const SMALL = '--faults none --brokers 1 --sim-time 200ms --ops 3'
export const PLAN_EFFECTS = {
  '--brokers 3': /"host":"broker-3"/,
  '--faults network': /"faults":\[\{/,
  '--sim-time 900ms': /"chaosUs":900000/,
  '--defect KIP-101': /"defects":\["KIP-101"/,
  '--fix KAFKA-14359': /"fixes":\["KAFKA-14359"/,
  '--wire bytes': /"wire":"bytes"/,
  '--beyond-budget': /"beyondBudget":true/,
  '--trace off': /^file \S+\/trace\./m,
}
/** The report of a service runs it again for each fault. */
const { '--faults network': _, '--beyond-budget': __, ...WITHOUT_FAULTS } = PLAN_EFFECTS
const REPORTING = {
  ...REPORTER_ACTS,
  '--add-reporter markdown=summary.md': /^file summary.md /m,
  '--marks': /^.{0,20}raft-leader-change/m,
  '--require-marks in/marks.json': /isr-shrink.*\b999\b/,
}
const RESUME_ACTS = { '--resume': /no such campaign/ }

const watched = (subject: string): ProcessComparison => [
  `run --seed a --jobs 1 --time 1ms ${subject}`,
  { '--watch': /^waiting for changes/m },
  { until: /^waiting for changes/m },
]

function received(subject: string, options: string): Comparison[] {
  return each(`run --seed a --print-config ${subject}`, `${LIMITS} ${options}`)
}

function simulated(name: string, options: string): Comparison[] {
  return [
    ...received(name, `${SIMULATED} ${SIMULATION} ${REPEATABLE} --backend kafka ${options}`),
    ...each(`run ${name} --seed a --seeds 4 --list`, '--ops 7 --fault-rate high --configuration acks-1 --shard 2/2'),
    [`run ${name} --seeds 0`, { '--print-config': /"baseSeed"/ }],
    [`run ${name} --seeds 0`, { '--list': /^kafka-trial .*, seed /m }],
    [`run ${name} --seeds 0`, RESUME_ACTS],
  ]
}

const oneTrial = (name: string, effects: Comparison[1]): Comparison => [
  `run ${name} --seed a --seeds 1 --jobs 1 --no-shrink ${SMALL}`,
  { ...REPORTING, ...effects },
]

const OF_PROCESSES = `--isolate ${SCENARIO} ${CONDITIONS} --rounds 2 --no-shrink --metadata zookeeper
  --no-risks --fail-on-cluster-bug`
const isolated = (subject: string): Comparison[] =>
  each(`run --seed a --print-config --isolate ${subject}`, '--allow-real-servers')
/** Without programs on the PATH, isolation is not available. */
export const consented = (line: string, flag = '--allow-unisolated'): ProcessComparison => [
  line,
  { [flag]: /was not started, because without isolation it could change/ },
  { env: { PATH: '{project}', TRIAL_ALLOW_UNISOLATED: '0' } },
]
const varied = (subject: string): Comparison[] => [
  [`run --print-config --config in/varied.mjs ${subject}`, { [VARIANT]: /"variant": "large-amounts"/ }],
]
const withScenario = (subject: string, options: string) =>
  [`run --print-config ${SCENARIO} ${subject}`, `--faults kill ${options}`] as const
const RUNNING = '--bootstrap-server 127.0.0.1:1 --command-config in'
const NOT_FOR_PROCESSES = `${REPEATABLE} ${RUNNING} --list --backend kafka --kafka-home in`
const NOT_FOR_SIMULATIONS = `${SERVICE} ${RUNNING} --rounds 2 --kafka-home in`
const ONE_INSTANCE = 'run --seed a --feed orders --instances 1'
const BOTH = 'run simulated copier --seed a --seeds 1 --jobs 1 --faults none --no-shrink --no-report'
const ON_KAFKA = `run own --backend kafka --seed a --seeds 1 ${SMALL}`
const TYPED = '-- node in/noting-service.cjs'

export const RUN_FORMS: readonly Form[] = [
  {
    command: 'run',
    of: 'a simulated workload',
    acts: [...simulated('own', `--fail-on-cluster-bug ${SCENARIO}`), oneTrial('own', { ...PLAN_EFFECTS, ...OUT_ACTS })],
    warns: `${ISOLATION} --exotic ${CONDITIONS} --no-risks ${VARIANT}`,
    refuses: NOT_FOR_SIMULATIONS,
    inProcesses: [watched('own --seeds 0')],
  },
  {
    command: 'run',
    of: 'a simulated service',
    acts: [
      ...simulated('simulated', `--fail-on-cluster-bug --exotic ${SCENARIO} --no-risks ${CONDITIONS}`),
      ...varied('simulated'),
      oneTrial('simulated', { ...WITHOUT_FAULTS, ...OUT_ACTS }),
    ],
    warns: ISOLATION,
    alsoWarns: [withScenario('simulated', '--fault-rate high')],
    refuses: NOT_FOR_SIMULATIONS,
    inProcesses: [watched('simulated --seeds 0')],
  },
  {
    command: 'run',
    of: 'a command',
    acts: [
      ...received('copier', `${OF_PROCESSES} --jobs 77`),
      ...isolated('copier'),
      // The usual `copier` has no variants, so it refuses this flag.
      ...varied('copier'),
      [
        `run copier --seed a --jobs 1 --faults none ${CONDITIONS}`,
        { ...REPORTING, ...CONFIG_ACTS, '--faults deploy': /^ +faults +deploy\b/m, '--rounds 1': /^1 run: /m },
      ],
      ['run copier --seed a --jobs 1 --faults none', { '--print-config': /"baseSeed"/ }],
    ],
    warns: '--seeds 1 --resume',
    alsoWarns: [withScenario('copier', '--rounds 2 --jobs 2')],
    refuses: `${NOT_FOR_PROCESSES} ${GENERATING} ${SIMULATOR} ${SERVICE}`,
    inProcesses: [
      watched('copier --config in/brief.mjs'),
      consented('run copier --config in/brief.mjs --faults none'),
      [
        "run copier --config in/generated.mjs --seed a --scenario 'kill before Produce invoices' " +
          '--no-report --shrink-budget 0 --progress counter',
        { '--shrink-budget 3': /(?:copier: (?:confirming|repeating) \S+: (?:kill|no )[^]*?){9}/ },
      ],
    ],
  },
  {
    command: 'run',
    of: 'a command after --',
    acts: [
      ...each(
        `run --seed a --print-config ${TYPED}`,
        `${LIMITS.replace('--profile short', '--profile nightly')} ${OF_PROCESSES}`,
      ),
      ...isolated(TYPED),
      [
        `run --seed a --faults none --writes invoices ${CONDITIONS} ${TYPED}`,
        {
          ...REPORTING,
          // A value is only possible with its feed.
          '--feed orders': /^file noted.*order-\d/m,
          '--value order-{id}': /^file noted.*order-\d/m,
          '--header origin=web': /^file noted.*web/m,
          '--env MODE=test': /^file noted.*started-test/m,
          // Each instance starts for the reference run and for the baseline.
          '--instances 1': /^file noted(?:.*?started){4}/m,
        },
      ],
      [`run --seed a --faults none ${TYPED}`, { '--print-config': /"baseSeed"/ }],
    ],
    warns: '--seeds 1 --shrink-budget 9 --jobs 2 --config other.mjs',
    refuses: `${NOT_FOR_PROCESSES} ${GENERATING} ${SIMULATOR} --resume`,
    inProcesses: [
      watched('-- node -e 0'),
      consented('run --faults none -- /bin/sh -c :'),
      [
        `${ONE_INSTANCE} --faults none ${CONDITIONS} -- node in/surroundings.cjs`,
        { '--writes mauve': /^file noted.*mauve/m, '--postgres': /^file noted.*postgres\w*:\/\//m },
      ],
      [
        `${ONE_INSTANCE} --scenario 'kill before Produce invoices' --writes invoices --no-shrink --no-report -- node service.cjs`,
        { '--allow never-handled': /^FAIL never-handled/m },
      ],
    ],
  },
  {
    command: 'run',
    of: 'a simulated service and a command',
    acts: [
      ...received('simulated copier', `${SIMULATED} ${SIMULATION} ${OF_PROCESSES} --exotic`),
      ...varied('simulated copier'),
      ...isolated('simulated copier'),
      ['run --seed a --print-config simulated copier', { '--faults kill': /"faults": \[\s*"kill"\s*\]/ }],
    ],
    refuses: `${NOT_FOR_PROCESSES} ${SERVICE}`,
    inProcesses: [
      watched('simulated copier --seeds 0 --config in/brief.mjs'),
      consented(`${BOTH} --config in/brief.mjs`),
      [BOTH, { ...REPORTING, ...RESUME_ACTS }],
      [BOTH, { '--print-config': /"baseSeed"/ }],
    ],
  },
  {
    command: 'run',
    of: 'real brokers',
    acts: [
      ...received('bank --backend kafka', `${SIMULATED} --kafka-home in --backend simulated`),
      ['run bank --backend kafka --seeds 1 --list', { '--print-config': /"baseSeed"/ }],
    ],
    warns: `${ISOLATION} --exotic --fail-on-cluster-bug --wire bytes --no-shrink --shrink-budget 9
      ${CONDITIONS} --no-risks ${VARIANT}`,
    alsoWarns: [['run own --backend kafka --print-config', '--fail-on-cluster-bug --faults clock']],
    refuses: `${SERVICE} ${SIMULATOR} ${REPEATABLE} ${SCENARIO} ${RUNNING} --rounds 2 --metadata zookeeper
      --checkers invariants`,
    inProcesses: [
      watched('bank --backend kafka --seeds 1 --list'),
      [ON_KAFKA, { ...REPORTING, ...RESUME_ACTS }],
      [ON_KAFKA, { '--list': /^\w+ own: \d+ operations/m }],
    ],
  },
]
