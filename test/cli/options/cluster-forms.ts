/** The options of `serve`, `guarantees` and `selftest`. */
import { DIFFERS, type Form } from './form.ts'
import { CLUSTER_BUG_ACTS, CONFIG_ACTS, OUT_ACTS, REPORTER_ACTS } from './project.ts'

const CONFIG = '--config other.mjs'
const OF_TABLE = '--time 1s --row acks-1 --without-mechanism'
const OF_FILES = `--require broker --brokers 1 --controllers 1 --zones 1 --rack 1=north --release 4.0 --set acks=1
  --disks ephemeral --no-advice`
const THREADS = { preload: 'threads.cjs' }
const HOLDING_ROW = 'guarantees --jobs 1 --row idempotent'
const TIME_LEFT = /\d+ rows?, .* left/
const PARTIAL = 'guarantees in/partial.properties --jobs 1 --brokers 1 --controllers 1'
const SELFTEST = 'selftest --jobs 1 --clean 1 --time 1ms --defect reads-beyond-high-watermark --progress none'
const POWER_FAILURE = 'serve --port 0 --brokers 1 --seed a --topic orders:1 -- node in/power-failure.cjs'
const SERVE = 'serve --port 0 --brokers 1 --seed a -- node -e 0'

export const CLUSTER_FORMS: readonly Form[] = [
  {
    command: 'serve',
    acts: [
      [
        SERVE,
        {
          ...CONFIG_ACTS,
          ...OUT_ACTS,
          ...REPORTER_ACTS,
          '--port 23400': /127.0.0.1:234\d\d/,
          '--control-port 23500': /127.0.0.1:235\d\d/,
          '--brokers 2': /"host":"broker-2"/,
          '--metadata zookeeper': /"zookeeper/,
          '--topic mauve:1': /"name":"mauve"/,
          '--set num.partitions=17': /artitions":17/,
          '--faults clock': /faults are generated/,
          '--seed b': /"seed":"b"/,
          '--beyond-budget': /"beyondBudget":true/,
        },
      ],
    ],
    warns: '--fault-rate high',
    inProcesses: [
      [POWER_FAILURE, { '--user alice:other-password': /^file noted.*SASL/m }],
      [POWER_FAILURE, { '--strict': /^exit 1$/m }],
      [
        'serve --port 0 --seed a --topic orders:3 -- node in/follower-crash.cjs',
        CLUSTER_BUG_ACTS,
        { preload: 'defect.cjs' },
      ],
    ],
  },
  {
    command: 'guarantees',
    of: 'the table',
    acts: [
      [
        'guarantees --jobs 1 --row acks-0',
        {
          ...OUT_ACTS,
          ...REPORTER_ACTS,
          '--row acks-1': /acks-1/,
          '--metadata zookeeper': /"zookeeper/,
          '--seed mauve': /mauve/,
        },
      ],
    ],
    warns: CONFIG,
    refuses: OF_FILES,
    inProcesses: [
      [HOLDING_ROW, { '--time 1h': TIME_LEFT, '--jobs 2': /^thread 1/m }, { ...THREADS, until: TIME_LEFT }],
      [HOLDING_ROW, { '--without-mechanism': /a record is written twice/ }, { ...THREADS, until: TIME_LEFT }],
    ],
  },
  {
    command: 'guarantees',
    of: 'the files of a cluster',
    acts: [
      [
        'guarantees in/node.properties --jobs 1 --no-advice',
        {
          ...OUT_ACTS,
          '--reporter json=answers': /^file answers/m,
          '--require restart': /^exit 1/,
          '--rack 1=north': /north/,
          '--release 4.0': /Kafka 4\.0/,
          '--set acks=1': /^ +cluster .*acks=1/m,
          '--seed mauve': /mauve/,
        },
      ],
    ],
    warns: CONFIG,
    refuses: OF_TABLE,
    inProcesses: [
      [
        `${PARTIAL} --no-advice`,
        {
          '--jobs 3': /^thread 2/m,
          '--brokers 2': /"host":"broker-2"/,
          '--controllers 2': /"host":"zookeeper-\d*2"/,
          '--zones 2': /"rack":"/,
          '--disks ephemeral': /ephemeral disks on/,
          '--metadata zookeeper': /"host":"zookeeper/,
        },
        THREADS,
      ],
      [PARTIAL, { '--no-advice': /^Best change|^No change is advised/m }, THREADS],
    ],
  },
  {
    command: 'selftest',
    acts: [
      [
        'selftest --jobs 1 --clean 1 --time 1ms --defect KIP-101',
        { ...REPORTER_ACTS, '--clean 2': /no defect: 2 trials/, '--defect KIP-279': /KIP-279/ },
      ],
    ],
    warns: `${CONFIG} --all`,
    inProcesses: [
      [SELFTEST, { '--time 10m': /^ok +reads-beyond/m }],
      [`${SELFTEST} --time 10m`, { '--seed b': DIFFERS }],
      [
        'selftest --jobs 1 --clean 2 --time 1ms',
        { '--jobs 3': /^thread 3/m, '--metadata zookeeper': /KAFKA-9839/ },
        THREADS,
      ],
    ],
  },
]
