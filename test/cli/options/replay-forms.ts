/** The options of `trial replay` for each kind of run, and of `trial client`, which has tokens of its own. */
import tokens from '../../released/ccbae3c2/tokens.json' with { type: 'json' }
import type { Form } from './form.ts'
import { CONFIG_ACTS, OUT_ACTS, REPORTER_ACTS } from './project.ts'
import { GENERATING, ISOLATION, PLAN_EFFECTS, SCENARIO, SERVICE, SMALL } from './run-forms.ts'

const OF_SEEDS = `${GENERATING} ${SCENARIO} --faults crash --metadata zookeeper --derived d1 --workload own`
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
const SLOW_CLIENTS = { 'waits in real time': '--outage --recovery' }

function ofPlan(of: string, line: string, effects: Form['acts'][number][1], refuses: string, more = {}): Form {
  const reported = `${line} --what-if 0`
  return {
    command: 'replay',
    of,
    acts: [
      [`${line} --no-report`, { '--until 100ms': /^exit 0/ }],
      [reported, { ...CONFIG_ACTS, ...REPORTER_ACTS, ...OUT_ACTS, ...effects, '--write w.json': /^file w.json/m }],
      [line, { '--no-report': /^file reports.*html/m }],
    ],
    warns: `${ISOLATION} ${PROGRAMS}${line.includes('--workload') ? ' --exotic' : ''}`,
    refuses: `${SERVICE} ${refuses}`,
    unobserved: {
      'standard input': '--step',
      'a debugger': '--inspect-brk',
      'a service whose code has changed': '--exact',
      'a cluster bug': '--fail-on-cluster-bug',
      'the runs in an HTML report': '--what-if',
      ...more,
    },
  }
}

const { '--fix KAFKA-14359': fixed, '--trace off': traced } = PLAN_EFFECTS
const processToken = tokens.runs.find(({ run }) => run.startsWith('r2-'))!.run

export const REPLAY_FORMS: readonly Form[] = [
  ofPlan('a plan', 'replay in/runs/unseen', { '--fix KAFKA-14359': fixed, '--trace off': traced }, OF_SEEDS),
  ofPlan(
    'a seed',
    `replay abc --workload own ${SMALL}`,
    { ...PLAN_EFFECTS, '--configuration acks-0': /"acks":0/, '--ops 30': /"operations":.*"id":15\b.*"faults"/ },
    SCENARIO,
    {
      'a replay for each': '--workload --metadata --fault-rate --checkers --derived',
    },
  ),
  {
    command: 'replay',
    of: 'a token of real processes',
    acts: [[`replay ${processToken} --config in/brief.mjs`, REPORTER_ACTS]],
    warns: PROGRAMS,
    refuses: `${OF_SEEDS} ${OF_PLANS} ${SERVICE}`,
    unobserved: {
      'a sweep that fails': '--config --out --no-report --trace --fail-on-cluster-bug',
      namespaces: ISOLATION,
    },
  },
  {
    command: 'replay',
    of: 'a token of a client library',
    acts: [
      [`replay ${tokens.client} ${BRIEF}`, PROGRAMS_ACT],
      [`replay ${tokens.client}`, CONSUMER_ACTS],
    ],
    warns: ISOLATION,
    refuses: `${OF_SEEDS} ${OF_PLANS} ${SERVICE}`,
    unobserved: { ...SLOW_CLIENTS, 'a sweep that fails': '--config --out --no-report --trace --fail-on-cluster-bug' },
  },
  {
    command: 'client',
    of: 'a sweep',
    acts: [
      [
        `client ${BRIEF} -x 1`,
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
    unobserved: { ...SLOW_CLIENTS, 'a whole sweep': '--random --time --max-failures' },
  },
  {
    command: 'client',
    of: 'a token',
    acts: [
      [`client ${tokens.client} ${BRIEF}`, FAILING],
      [`client ${tokens.client}`, CONSUMER_ACTS],
    ],
    warns: '--config other.mjs --faults cut --random 1 --seed b --metadata zookeeper',
    unobserved: { ...SLOW_CLIENTS, 'a whole sweep': '--time --max-failures' },
  },
]
