/**
 * Anomalies of transactions: Adya's phenomena with Elle's process and realtime variants, and anomalies of lists and
 * registers that need no cycle. The required consistency model decides which of them are bad.
 */
import type { Anomaly } from '../anomalies.ts'
import { DEFAULT_MODEL, ruledOut } from '../isolation/consistency-models.ts'

type Entry = Omit<Anomaly, 'forbiddenBy' | 'models' | 'checker'> & { readonly checker?: string }

const ADYA = 'https://pmg.csail.mit.edu/papers/adya-phd.pdf'
const ELLE = 'https://www.vldb.org/pvldb/vol14/p268-alvaro.pdf'

const CYCLES: readonly Entry[] = [
  {
    id: 'G0',
    title: 'Write cycle',
    definition:
      "Transactions overwrote each other's writes in a cycle: each wrote a value that the next one overwrote, and " +
      'the last wrote a value that the first overwrote (Adya: G0).',
    example: [
      'T1: append x 1, append y 1',
      'T2: append x 2, append y 2',
      'T3: read x [1 2], read y [2 1]',
      '',
      'T1 wrote x before T2, but T2 wrote y before T1.',
    ],
    falseAlarm:
      'Transactions in a Kafka log, whose records may interleave in each partition. Elements appended by ' +
      'transactions with an unknown outcome count only if they were read.',
    link: ADYA,
  },
  {
    id: 'G1c',
    title: 'Circular information flow',
    definition:
      'Transactions depend on each other in a cycle: each wrote a value that the next one read or overwrote, with ' +
      'at least one read (Adya: G1c).',
    example: [
      'T1: append x 1, read y [1]',
      'T2: append y 1, read x [1]',
      '',
      'Each transaction read a write of the other, so each must come after the other.',
    ],
    falseAlarm:
      'Cycles with an overwrite in a Kafka log, because writes are not isolated there. Cycles of reads alone are ' +
      'always wrong.',
    link: ADYA,
  },
  {
    id: 'G-single',
    title: 'Read skew',
    definition:
      'A cycle of dependencies with exactly one anti-dependency: a transaction read some writes of another ' +
      'transaction and missed others (Adya: G-single).',
    example: [
      'T1: append x 1, append y 1',
      'T2: read x [1], read y []',
      '',
      'T2 read the append to x, so it comes after T1. It missed the append to y, so it comes before T1.',
    ],
    falseAlarm: 'Read committed, which allows it. In a Kafka log it is only counted, because a poll may lag behind.',
    link: ADYA,
  },
  {
    id: 'G-nonadjacent',
    title: 'Long fork',
    definition:
      'A cycle with two or more anti-dependencies, none of them adjacent: two transactions saw independent writes ' +
      'in opposite orders.',
    example: [
      'T1: append x 1            T2: append y 1',
      'T3: read x [1], read y []',
      'T4: read x [],  read y [1]',
      '',
      'T3 saw T1 first, and T4 saw T2 first.',
    ],
    falseAlarm:
      'Parallel snapshot isolation and weaker models, which allow it. Two adjacent anti-dependencies are another ' +
      'anomaly (G2-item).',
    link: 'https://www.cs.cornell.edu/~andru/papers/podc16.pdf',
  },
  {
    id: 'G2-item',
    title: 'Write skew',
    definition:
      'A cycle with two adjacent anti-dependencies: each transaction read a key and missed a write of the other ' +
      'transaction to that key (Adya: G2-item).',
    example: [
      'T1: read x [], append y 1',
      'T2: read y [], append x 1',
      '',
      'Each transaction missed the append of the other, so each must come before the other.',
    ],
    falseAlarm:
      'Snapshot isolation, which allows it: both transactions read the same snapshot and wrote different keys.',
    link: ADYA,
  },
  {
    id: 'G2',
    title: 'Anti-dependency cycle over ranges',
    checker: 'kafka-log',
    definition:
      'A cycle with two adjacent anti-dependencies, in which a transaction read a range and missed a write to that ' +
      'range (Adya: G2). A poll reads a range: all records after an offset.',
    example: [
      'T1: poll x: nothing after 4, send 7 to y: offset 5',
      'T2: poll y: nothing after 4, send 8 to x: offset 5',
      '',
      'Each poll missed the record of the other transaction.',
    ],
    falseAlarm:
      'Transactions in a Kafka log, where it is only counted: a poll may lag behind, and transactions do not read ' +
      'snapshots.',
    link: ADYA,
  },
]

/** What a variant adds to the entry of its cycle. `near`: a false alarm; `order`: the last line of the example. */
const VARIANTS = [
  {
    suffix: '-process',
    title: ' with session order',
    says: 'The cycle includes the order in which one client ran its transactions.',
    near: 'Several sessions under one process number.',
    order: 'One client ran T1 and then T2.',
  },
  {
    suffix: '-realtime',
    title: ' with realtime order',
    says: 'The cycle includes realtime order: a transaction completed before another began.',
    near: 'Models without realtime order: only strong (strict) models forbid it.',
    order: 'T1 completed before T2 began.',
  },
] as const
/** By cycle: the smallest example of its variants. `varied` adds the last line, `order`. */
const VARIED: Readonly<Record<string, readonly string[]>> = {
  G0: ['T1: append x 1', 'T2: append x 2', 'T3: read x [2 1]'],
  G1c: ['T1: read x [1]', 'T2: append x 1'],
  'G-single': ['T1: append x 1', 'T2: read x []'],
  'G-nonadjacent': [
    'T1: append x 1, then T2: read y []',
    'T3: append y 1, then T4: read x []',
    'The same order holds from T3 to T4.',
  ],
  'G2-item': [
    'T1: append x 1, then T2: read y [], read z []',
    'T3: read x [], append z 1, append y 1',
    '',
    'T2 missed T3, and T3 missed T1.',
  ],
  G2: [
    'T1: send 7 to x, then T2: poll y: nothing',
    'T3: poll x: nothing, send 8 to y',
    '',
    'T2 missed T3, and T3 missed T1.',
  ],
}

const OTHERS: readonly Entry[] = [
  {
    id: 'G1a',
    title: 'Aborted read',
    definition: 'A committed transaction read a write of a transaction that failed (Adya: G1a).',
    example: ['T1: append x 1               fail', 'T2: read x [1]               ok'],
    falseAlarm: 'Writes of a transaction with an unknown outcome (info), which may have committed.',
    link: ADYA,
  },
  {
    id: 'G1b',
    title: 'Intermediate read',
    definition: 'A transaction read a value that another transaction wrote and later overwrote itself (Adya: G1b).',
    example: [
      'T1: append x 1, append x 2   ok',
      'T2: read x [1]               ok',
      '',
      'x is [] before T1 and [1 2] after T1, but never [1].',
    ],
    falseAlarm: 'A transaction that reads its own intermediate values.',
    link: ADYA,
  },
  {
    id: 'internal',
    title: 'A transaction contradicts itself',
    definition:
      'A read of a transaction contradicts its own earlier reads and writes of the same key (axiom INT of Cerone, ' +
      'Bernardi and Gotsman).',
    example: ['T1: append x 1, read x []', '', 'T1 does not see its own append.'],
    falseAlarm: 'Read committed, which may return another value at each read.',
    link: ELLE,
  },
  {
    id: 'future-read',
    title: 'A transaction reads a value before it writes it',
    definition: 'A transaction read a value that it wrote only later.',
    example: ['T1: read x [1], append x 1'],
    falseAlarm: 'Values that are not unique.',
    link: ELLE,
  },
  {
    id: 'dirty-update',
    title: 'Dirty update',
    definition:
      'A committed transaction changed a value that a failed transaction had written: in a list that was read, its ' +
      'element comes right after the element of the failed transaction.',
    example: [
      'T1: append x 1               fail',
      'T2: append x 2               ok',
      'T3: read x [1 2]             ok',
    ],
    falseAlarm: 'A transaction with an unknown outcome, which may have committed.',
    link: ELLE,
  },
  {
    id: 'lost-update',
    title: 'Lost update',
    definition: 'Two committed transactions read the same version of a key, and both then wrote the key.',
    example: [
      'T1: read x [], append x 1    ok',
      'T2: read x [], append x 2    ok',
      '',
      'The second of the two transactions missed the append of the first.',
    ],
    falseAlarm: 'Transactions that write before they read; failed transactions; read committed, which allows it.',
    link: 'https://arxiv.org/abs/1302.0309',
  },
  {
    id: 'duplicate-elements',
    title: 'An element occurs twice in a list',
    definition: 'A read returned a list in which an element occurs twice, although it was appended once.',
    example: ['T1: append x 1               ok', 'T2: read x [1 1]             ok'],
    falseAlarm: 'Elements that were appended twice: then the history cannot be checked, and the verdict is unknown.',
    link: ELLE,
  },
  {
    id: 'incompatible-order',
    title: 'Two reads contradict each other about the order of a list',
    definition:
      'Two reads returned lists of which neither is a prefix of the other, so no order of appends explains both.',
    example: ['T1: read x [1 2]             ok', 'T2: read x [1 3 2]           ok'],
    falseAlarm: 'Reads of transactions that failed or have an unknown outcome. The checker ignores them.',
    link: ELLE,
  },
  {
    id: 'garbage-read',
    title: 'A value that was never written',
    definition: 'A transaction read a value that no transaction of the history wrote.',
    example: ['T1: append x 1               ok', 'T2: read x [1 7]             ok'],
    falseAlarm:
      'A history that lacks some writers; the initial value of a register, which may be read until the first write ' +
      'has completed.',
    link: ELLE,
  },
  {
    id: 'cyclic-versions',
    title: 'The versions of a register form a cycle',
    checker: 'rw-register',
    definition: 'The reads and writes imply an order of the versions of a register that contains a cycle.',
    example: [
      'T1: write x 1                ok',
      'T2: read x 1, write x 2      ok',
      'T3: read x 2, write x 1      ok',
      '',
      'Version 1 comes before 2, and 2 comes before 1.',
    ],
    falseAlarm:
      'Values that are not unique; assumptions about registers (sequential, linearizable) that the database does ' +
      'not guarantee.',
    link: ELLE,
  },
  {
    id: 'no-version-order',
    title: 'No order of the writes explains the reads',
    checker: 'rw-register',
    definition:
      'Every order of the versions of the keys violates the required consistency model. The finding derives the ' +
      'order of some versions step by step, by cases where necessary, and ends in a contradiction.',
    example: [
      'T1: write x 1, write y 1     ok',
      'T2: write x 2, write y 2     ok',
      'T3: read x 1, read y 2       ok',
      '',
      'T3 saw both writers. Its read of x puts T2 before T1, and its read of y puts T1 before T2.',
    ],
    falseAlarm:
      'A model that the database does not guarantee: the default is strict-serializable. Read committed allows the ' +
      'example.',
    link: 'https://arxiv.org/abs/1908.04509',
  },
]

function varied(entry: Entry): Entry[] {
  return [
    entry,
    ...VARIANTS.map(({ suffix, title, says, near, order }): Entry => ({
      ...entry,
      id: entry.id + suffix,
      title: entry.title + title,
      definition: `${entry.definition} ${says}`,
      example: [...VARIED[entry.id]!, order],
      falseAlarm: `${near} ${entry.falseAlarm}`,
    })),
  ]
}

export const ISOLATION_ANOMALIES: readonly Anomaly[] = [...CYCLES.flatMap(varied), ...OTHERS].map(entry => ({
  checker: 'list-append',
  ...entry,
  // Consistency models forbid these anomalies, not guarantees of Kafka.
  forbiddenBy: [],
  // The second argument is true if the cycle concerns single keys, not ranges. Only G2 and its variants concern ranges.
  // The variants get true here, too, but they rule out the same models with either value. `not`: the weakest models
  // that the anomaly rules out.
  // Which models `no-version-order` rules out depends on its proof; the strongest is always among them.
  models: entry.id === 'no-version-order' ? [DEFAULT_MODEL] : ruledOut([entry.id], entry.id !== 'G2').not,
}))
