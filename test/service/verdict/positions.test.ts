/** The reasons for skips and redeliveries. Each case that has one stands beside a faulty twin that lacks it. */
import { describe, expect, it } from 'vitest'
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import { msToUs } from '../../../src/base/time.ts'
import type { Operation } from '../../../src/history/operation.ts'
import { FIRST_ID } from '../../../src/service/side-effects.ts'
import { ConsumerAccount, type Reader } from '../../../src/service/traffic/consumer-account.ts'
import type { ConsumerRun } from '../../../src/service/verdict/positions/consumer-run.ts'
import {
  findingExplainer,
  unexplainedRereads,
  unexplainedSkips,
} from '../../../src/service/verdict/positions/check-positions.ts'
import { whyStartedAtEnd } from '../../../src/service/verdict/positions/skipped-records.ts'
import type { Env } from '../../../src/simulator/api/env.ts'

const [P0, P1, TABLE, REPLIES] = ['orders-0', 'orders-1', 'prices-0', 'replies-0']
const FIRST = { [P0]: 0, [P1]: 10, [TABLE]: 20 } as Record<string, number>
const idAt = (partition: string, offset: number): number => FIRST_ID + FIRST[partition]! + offset
const OFFSETS = [0, 1, 2]

/** Each partition has three records. Those of `replies` have no ids. */
class Run {
  private time = 0
  readonly account = new ConsumerAccount(() => this.time)
  private readonly writes: ConsumerRun['writes'][number][] = []
  private readonly history: Operation[] = []
  private reader!: Reader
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
    return { account, log, writes, history, feeds: ['orders', 'prices'], latencyUs: 0, usuallyCommits }
  }

  risks(more = {}): string[] {
    const [definition, run] = [
      { feeds: [{ name: 'orders' }], allowed: [], defaultCheck: true, ...more },
      this.accounted,
    ]
    const all = [...unexplainedSkips(definition, run), ...unexplainedRereads(definition, run)]
    return all.map(({ cause, amount }) => `${cause} ${amount}`)
  }
}

type Case = [string, (run: Run) => Run, string[]]

const check = (cases: Case[], begin: () => Run) =>
  it.each(cases)('%s', (_, goOn, risks) => expect(goOn(begin()).risks()).toEqual(risks))

describe('a partition that a commit leaves out', () => {
  const OMITTED = ['commit-omits-partition 3']
  const begin = () => new Run().start().read(P0).read(P1).write(P1)
  const takeOver = (run: Run, ms = 2_000) => run.wait(ms).start().read(P0).write(P0).commit(P0)
  check(
    [
      ['is a risk if it stays uncommitted', run => run.write(P0).commit(P1).wait(30_000), OMITTED],
      ['is a risk if another process gets it', run => takeOver(run.write(P0).commit(P1)), OMITTED],
      ['may be committed soon', run => takeOver(run.write(P0).commit(P1), 100), []],
      ['may have had a commit that failed', run => takeOver(run.write(P0).commit(P0, 3, false).commit(P1)), []],
      ['may have been handled after that commit', run => takeOver(run.commit(P1).write(P0)), []],
      ['has a reason if that commit failed', run => takeOver(run.write(P0).commit(P1, 3, false)), []],
      ['may hold only ignored records', run => run.commit(P1).wait(30_000), []],
      ['may be in another topic', run => takeOver(run.write(P0).read(TABLE).commit(TABLE).commit(P0).commit(P1)), []],
      ['may wait for its first record', run => takeOver(run.write(P0, { offsets: [1, 2] }).commit(P1)), []],
      ['may wait for a second write', run => takeOver(run.write(P0).commit(P1)).write(P0, { sink: 'topic b' }), []],
      ['may wait for a response', run => takeOver(run.note('info', 'fault-start').write(P0).commit(P1)), []],
      [
        'has no reason in a fault, in the end',
        run => run.note('info', 'fault-start').write(P0).commit(P1).wait(30_000),
        OMITTED,
      ],
    ],
    begin,
  )

  describe('after a rebalance', () => {
    const moved = (act: (other: Run) => Run) => (run: Run) => run.write(P0).wait(2_000).meanwhile(act).wait(1)
    const [assigned, read] = [moved(other => other.assign(P0)), moved(other => other.read(P0).write(P0))]
    const committed = moved(other => other.read(P0).write(P0).commit(P0))
    check(
      [
        ['may belong to another process', run => read(run).commit(P1), []],
        ['may belong to one that has not fetched yet', run => assigned(run).commit(P1).wait(30_000), []],
        ['may have come back committed', run => committed(run).assign(P0, 3).commit(P1).wait(30_000), []],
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
  const [NEW, OTHER] = [['new-group-id 3'], { others: [idAt(TABLE, 0)] }]
  check(
    [
      ['is a risk under a new group id', run => run.start('b').read(P0, -1).write(P0), NEW],
      ['may only rebuild memory', run => run.start('b').read(P0, -1), []],
      ['may only be looked up for other input', run => run.start('b').read(P0, -1).write(P0, OTHER), []],
      ['may be written by a timer', run => run.write(P0).wait(15_000).start('b').read(P0, -1).write(P0), []],
      [
        'may be sent again in part by a relay',
        run =>
          run
            .start('b')
            .read(P0, -1)
            .write(P0, { offsets: [1, 2] }),
        [],
      ],
      ['may be read by another program', run => run.start('b', 'mail').read(P0, -1).write(P0), []],
      ['may be read by the second group of a program', run => run.start('a').inGroup('b').read(P0).write(P0), []],
      ['has a reason in a crash before the commit', run => run.start('a').read(P0).write(P0), []],
      ['is a risk behind the commit', run => run.commit(P0).fetch(P0).write(P0), ['seeks-back 3']],
      ['has a reason in an offset that Kafka lost', run => run.commit(P0).start('a').read(P0, -1).write(P0), []],
    ],
    begin,
  )

  it('may be repeated by another group after its crash', () => {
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

describe('a consumer that begins at the end', () => {
  const skips = (run: Run, end = 1) => run.assign(REPLIES, -1, end).fetch(REPLIES, 3)
  check(
    [
      ['is a risk if an operation waits in vain', run => skips(run.note('invoke')).note('info'), ['begins-at-end 2']],
      ['may skip what was there before it joined', run => skips(run.note('invoke'), 3).note('info'), []],
      ['may skip what no operation needs', run => skips(run.note('invoke')).note('ok'), []],
      ['may skip the replies for others', run => skips(run.note('invoke', 'ask', 'client-2')).note('info'), []],
      ['has skipped nothing that its group got', run => skips(run.read(REPLIES, -1).note('invoke')).note('info'), []],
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
  ])('has the reason: %s', (reason, goOn) => {
    const run = goOn(new Run().start().read(P0)).assign(P0, -1).fetch(P0, 3)
    expect(whyStartedAtEnd(run.accounted, run.account.readings.at(-1)!).text).toContain(reason)
  })
})
