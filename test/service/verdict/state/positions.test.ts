/** Tests which skipped and redelivered records are risks. Each harmless case has a similar one that is a risk. */
import { describe, expect, it } from 'vitest'
import { serviceEvidence } from '../../../../checkers/evidence/evidence.ts'
import { msToUs } from '../../../../src/base/time.ts'
import type { Operation } from '../../../../src/history/operation.ts'
import { FIRST_ID } from '../../../../src/service/side-effects.ts'
import { ConsumerAccount, type LiveReader } from '../../../../src/service/hosting/traffic/consumer-account.ts'
import type { ConsumerRun } from '../../../../src/service/verdict/positions/consumer-run.ts'
import {
  findingExplainer,
  unexplainedRereads,
  unexplainedSkips,
} from '../../../../src/service/verdict/positions/check-positions.ts'
import { readingsOf } from '../../../../src/service/record/account.ts'
import { repeatedRecords } from '../../../../src/service/verdict/positions/reread-records.ts'
import { whyStartedAtEnd } from '../../../../src/service/verdict/positions/skipped-records.ts'
import type { Env } from '../../../../src/simulator/api/env.ts'

const P0 = 'orders-0'
const P1 = 'orders-1'
const TABLE = 'prices-0'
const REPLIES = 'replies-0'
const FIRST = { [P0]: 0, [P1]: 10, [TABLE]: 20 } as Record<string, number>
const idAt = (partition: string, offset: number): number => FIRST_ID + FIRST[partition]! + offset
const OFFSETS = [0, 1, 2]

/** Builds the fetches, writes and commits of a run. Each partition has three records, and those of `replies` no ids. */
class Run {
  private time = 0
  readonly account = new ConsumerAccount(() => this.time)
  private readonly writes: ConsumerRun['writes'][number][] = []
  private readonly history: Operation[] = []
  private reader!: LiveReader
  private group = ''
  usuallyCommits = true

  start(group = 'shop', program = 'main'): this {
    this.reader = this.account.readerOf({ node: 'client-1' } as Env, program)
    return this.inGroup(group)
  }

  /** Lets another process of the group act, and returns to this one. */
  meanwhile(act: (other: this) => unknown): this {
    const { reader } = this
    act(this.start())
    this.reader = reader
    return this
  }

  inGroup(group: string): this {
    this.group = group
    this.account.joins(this.reader, group)
    return this
  }

  /** The process goes on fetching. */
  wait(ms: number): this {
    this.reader.activeAt = this.time += msToUs(ms)
    for (const reading of this.reader.readings.values()) reading.fetchedAt = this.time
    return this
  }

  assign(partition: string, committed = 0, end = 0): this {
    this.account.assigned(this.reader, this.group, partition, end)
    this.account.told(this.reader, this.group, partition, committed)
    return this
  }

  fetch(partition: string, from = 0, fetchesOn = true): this {
    this.wait(1).account.fetches(this.reader, partition, from, 0)
    this.account.got(this.reader, partition, from, 3)
    if (fetchesOn) this.account.fetches(this.reader, partition, 3, 0)
    return this
  }

  read = (partition: string, committed = 0) => this.assign(partition, committed).fetch(partition)

  write(partition: string, { offsets = OFFSETS, sink = 'table bills', others = [] as number[] } = {}): this {
    for (const offset of offsets)
      this.writes.push({ sink, ids: new Set([idAt(partition, offset), ...others]), time: this.wait(1).time })
    return this
  }

  commit(partition: string, offset = 3, isStored = true): this {
    const store = this.wait(1).account.commits(this.reader, this.group, new Map([[partition, offset]]), false)
    if (isStored) store(partition, offset)
    return this
  }

  outOfRange(partition: string, offset: number): this {
    this.account.isOutOfRange(this.reader, partition, offset)
    return this
  }

  note(type: Operation['type'], f = 'ask', node = 'client-1'): this {
    this.history.push({ index: 0, time: this.wait(1).time, process: 0, type, f, value: { id: 1 }, node })
    return this
  }

  get accounted(): ConsumerRun {
    const { account, writes, history, usuallyCommits } = this
    const records = (name: string) =>
      OFFSETS.map(offset => ({ offset, id: name in FIRST ? FIRST[name]! + offset : '' }))
    const log = Object.fromEntries([P0, P1, TABLE, REPLIES, 'replies-1'].map(name => [name, records(name)]))
    return { account: account.record, log, writes, history, feeds: ['orders', 'prices'], latencyUs: 0, usuallyCommits }
  }

  risks(more = {}): string[] {
    const definition = { feeds: [{ name: 'orders' }], allowed: [], defaultCheck: true, ...more }
    const run = this.accounted
    const all = [...unexplainedSkips(definition, run), ...unexplainedRereads(definition, run)]
    return all.map(({ cause, amount }) => `${cause} ${amount}`)
  }
}

type Case = [string, (run: Run) => Run, string[]]

const itHasRisks = (cases: Case[], begin: () => Run) =>
  it.each(cases)('%s', (_, continueRun, risks) => expect(continueRun(begin()).risks()).toEqual(risks))

describe('a handled partition that a commit leaves out', () => {
  const OMITTED = ['commit-omits-partition 3']
  const begin = () => new Run().start().read(P0).read(P1).write(P1)
  const takeOver = (run: Run, ms = 2_000) => run.wait(ms).start().read(P0).write(P0).commit(P0)
  itHasRisks(
    [
      ['is a risk if it stays uncommitted', run => run.write(P0).commit(P1).wait(30_000), OMITTED],
      ['is a risk if another process gets it', run => takeOver(run.write(P0).commit(P1)), OMITTED],
      [
        'is no risk if it is taken over before its handler can have returned',
        run => takeOver(run.write(P0).commit(P1), 100),
        [],
      ],
      ['is no risk if its own commit has failed', run => takeOver(run.write(P0).commit(P0, 3, false).commit(P1)), []],
      ['is no risk if it was handled after that commit', run => takeOver(run.commit(P1).write(P0)), []],
      ['is no risk if that commit has failed', run => takeOver(run.write(P0).commit(P1, 3, false)), []],
      ['is no risk if it holds only ignored records', run => run.commit(P1).wait(30_000), []],
      [
        'is no risk if only the commit for another topic omits it',
        run => takeOver(run.write(P0).read(TABLE).commit(TABLE).commit(P0).commit(P1)),
        [],
      ],
      [
        'is no risk while its first record is unfinished',
        run => takeOver(run.write(P0, { offsets: [1, 2] }).commit(P1)),
        [],
      ],
      [
        'is no risk while a second write is outstanding',
        run => takeOver(run.write(P0).commit(P1)).write(P0, { sink: 'topic b' }),
        [],
      ],
      [
        'is no risk while a fault may delay the response to its write',
        run => takeOver(run.note('info', 'fault-start').write(P0).commit(P1)),
        [],
      ],
      [
        'is a risk despite a fault if it stays uncommitted to the end',
        run => run.note('info', 'fault-start').write(P0).commit(P1).wait(30_000),
        OMITTED,
      ],
    ],
    begin,
  )

  describe('after a rebalance', () => {
    const moved = (act: (other: Run) => Run) => (run: Run) => run.write(P0).wait(2_000).meanwhile(act).wait(1)
    const assigned = moved(other => other.assign(P0))
    const read = moved(other => other.read(P0).write(P0))
    const committed = moved(other => other.read(P0).write(P0).commit(P0))
    itHasRisks(
      [
        ['is no risk if another process has read it', run => read(run).commit(P1), []],
        [
          'is no risk if another process owns it and has not fetched yet',
          run => assigned(run).commit(P1).wait(30_000),
          [],
        ],
        ['is no risk if it came back committed', run => committed(run).assign(P0, 3).commit(P1).wait(30_000), []],
        ['is a risk if it came back uncommitted', run => assigned(run).assign(P0).commit(P1).wait(30_000), OMITTED],
      ],
      begin,
    )
  })

  it('is no risk while the consumer has not fetched further, or if only another topic is committed', () => {
    const busy = new Run().start().assign(P0).fetch(P0, 0, false).read(P1).write(P0).commit(P1)
    const table = new Run().start().read(TABLE).read(P1).write(TABLE).commit(P1)
    expect([busy, table].map(run => run.wait(30_000).risks())).toEqual([[], []])
  })

  it('is a risk for records without ids, too', () => {
    expect(new Run().start().read(REPLIES).read('replies-1').commit('replies-1').wait(30_000).risks()).toEqual(OMITTED)
  })

  it('becomes the cause of a duplicate, unlike a crash before the commit', () => {
    const finding = { anomaly: 'handled-twice', title: '', records: [{ topic: 'orders', partition: 0, offset: 1 }] }
    const causeIn = (run: Run) => serviceEvidence(findingExplainer(takeOver(run).accounted)(finding)).account?.cause
    expect([begin().write(P0).commit(P1), begin().write(P0)].map(causeIn)).toEqual([
      'commit-omits-partition',
      undefined,
    ])
  })
})

describe('a partition that is read again', () => {
  const begin = () => new Run().start('a').read(P0).write(P0).wait(15_000)
  const NEW = ['new-group-id 3']
  const OTHER = { others: [idAt(TABLE, 0)] }
  itHasRisks(
    [
      ['is a risk under a new group id', run => run.start('b').read(P0, -1).write(P0), NEW],
      ['is no risk if that only rebuilds memory', run => run.start('b').read(P0, -1), []],
      [
        'is no risk if its records are only looked up for other input',
        run => run.start('b').read(P0, -1).write(P0, OTHER),
        [],
      ],
      [
        'is no risk if a timer may have made the writes',
        run => run.write(P0).wait(15_000).start('b').read(P0, -1).write(P0),
        [],
      ],
      [
        'is no risk if only some records are sent again, as by a relay',
        run =>
          run
            .start('b')
            .read(P0, -1)
            .write(P0, { offsets: [1, 2] }),
        [],
      ],
      ['is no risk if another program reads it', run => run.start('b', 'mail').read(P0, -1).write(P0), []],
      [
        'is no risk if the second group of a program reads it',
        run => run.start('a').inGroup('b').read(P0).write(P0),
        [],
      ],
      ['is no risk after a crash before the commit', run => run.start('a').read(P0).write(P0), []],
      [
        'is a risk if the consumer seeks to before its committed offset',
        run => run.commit(P0).fetch(P0).write(P0),
        ['seeks-back 3'],
      ],
      [
        'is no risk if Kafka has lost the committed offset',
        run => run.commit(P0).start('a').read(P0, -1).write(P0),
        [],
      ],
    ],
    begin,
  )

  it('is no risk if another group repeats the writes after its crash', () => {
    const both = (group: string) => (run: Run) => run.start(group, 'view').read(P0, -1).start().read(P0).write(P0)
    const first = new Run().start().read(P0).start('a', 'view').read(P0, -1).write(P0).wait(15_000)
    expect(both('b')(first).risks()).toEqual([])
  })

  it('is a risk if the service never commits, unless that is intended or its work was recent', () => {
    const again = (run: Run) => Object.assign(run.start('a').read(P0).write(P0), { usuallyCommits: false })
    expect(again(begin()).risks()).toEqual(['never-commits 3'])
    expect(again(begin()).risks({ allowed: ['never-commits'] })).toEqual([])
    expect(again(new Run().start('a').read(P0).write(P0)).risks()).toEqual([])
  })
})

describe('a consumer that starts at the end of a partition', () => {
  const skips = (run: Run, end = 1) => run.assign(REPLIES, -1, end).fetch(REPLIES, 3)
  itHasRisks(
    [
      [
        'is a risk if an operation never gets the reply that was skipped',
        run => skips(run.note('invoke')).note('info'),
        ['begins-at-end 2'],
      ],
      ['may skip what was there before it joined', run => skips(run.note('invoke'), 3).note('info'), []],
      ['may skip what no operation needs', run => skips(run.note('invoke')).note('ok'), []],
      ['may skip the replies for others', run => skips(run.note('invoke', 'ask', 'client-2')).note('info'), []],
      ['may skip what its group has already got', run => skips(run.read(REPLIES, -1).note('invoke')).note('info'), []],
    ],
    () => new Run().start(),
  )

  it('is a risk in a feed that the default check does not cover, unless it is allowed', () => {
    const run = new Run().start().assign(P0, -1).fetch(P0, 3)
    const all = [{}, { defaultCheck: false }, { defaultCheck: false, allowed: ['skipped-by-new-group'] }]
    expect(all.map(more => run.risks(more))).toEqual([[], ['begins-at-end 3'], []])
  })

  it.each<[string, (run: Run) => Run]>([
    ['out of range', run => run.commit(P0, 2).outOfRange(P0, 2).commit(P0, -1).start()],
    ['expired', run => run.commit(P0, 2).start()],
    ['committed nothing', run => run.start()],
    ['new group id', run => run.commit(P0, 2).start('shop-7f3a')],
  ])('is explained with the words "%s"', (reason, continueRun) => {
    const run = continueRun(new Run().start().read(P0)).assign(P0, -1).fetch(P0, 3)
    expect(whyStartedAtEnd(run.accounted, run.account.readings.at(-1)!).text).toContain(reason)
  })
})

it('repeated writes are put down to the process that has made them, and not to an earlier one that only read', () => {
  const finished = new Run().start().read(P0).write(P0).commit(P0).wait(20_000)
  const run = finished.start().read(P0, 3).wait(20_000).start().read(P0, 3).write(P0).accounted
  const repeated = readingsOf(run.account, P0).map(reading => repeatedRecords(run, reading)?.records.length)
  expect(repeated).toEqual([undefined, undefined, 3])
})
