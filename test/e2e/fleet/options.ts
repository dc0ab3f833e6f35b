/** The options of `trial run` give the same answers on a fleet, also when several campaigns share it or are resumed. */
import assert from 'node:assert/strict'
import { LocalFleet, until } from '../../../bench/fleet/local-fleet.ts'
import { answersOf, assertNothingLeft, CHEAP, DEFECT, killStarter, REPORTERS, trialsOf } from './answers.ts'

const CAMPAIGNS = {
  failures: ['--defect', DEFECT, '-x', '2', '--seeds', '1000', '--no-shrink'],
  shard: ['offsets', '--seeds', '30', '--shard', '2/3', '--verify-determinism', '5'],
  learning: ['--seeds', '50', '--save-corpus', 'corpus.json'],
}

export function checkOptions(): Promise<string> {
  return LocalFleet.with([], async fleet => {
    const redis = ['--redis', fleet.url]
    const idle = fleet.trial('idle', ['run', ...CHEAP, '--time', '7s', ...redis])
    await idle.ended
    assert.equal(idle.code, 4, idle.output)
    assert.match(idle.output, /no worker takes this campaign/)

    fleet.trial('worker', ['worker', ...redis, '--jobs', '2'])
    const compare = async ([name, flags]: [string, string[]]): Promise<void> => {
      const args = ['run', CHEAP[0]!, ...flags, ...CHEAP.slice(1), ...REPORTERS]
      const plain = fleet.trial(`${name}-plain`, [...args, '--jobs', '1'])
      const spread = fleet.trial(name, [...args, ...redis])
      assert.deepEqual(await answersOf(fleet, name, spread), await answersOf(fleet, `${name}-plain`, plain))
    }
    await Promise.all(Object.entries(CAMPAIGNS).map(compare))
    assert.match(fleet.read('learning', 'corpus.json'), /"variations"/)
    assert.equal(fleet.read('learning', 'corpus.json'), fleet.read('learning-plain', 'corpus.json'))

    const timed = fleet.trial('timed', ['run', ...CHEAP, '--time', '1h', ...redis, ...REPORTERS])
    await until('some trials', () => trialsOf(fleet, 'timed').length > 3)
    const rival = fleet.trial('rival', ['run', '--resume', ...redis])
    await rival.prints('still has its coordinator')
    await timed.stop('SIGINT')
    assert.equal(timed.code, 130, timed.output)
    const before = trialsOf(fleet, 'timed').length
    const resumed = fleet.trial('timed', ['run', '--resume', '--time', '1s', ...redis])
    await resumed.prints(`going on after ${before} finished`)
    const { code, trials } = await answersOf(fleet, 'timed', resumed)
    assert.deepEqual([code, trials], [0, trialsOf(fleet, 'timed').length])
    await assertNothingLeft(fleet)
    return 'no worker, three campaigns at once (-x, --shard, --save-corpus), --time, Ctrl-C'
  })
}

/** So many trials that Redis keeps only the sums of the first, on a worker that returns results at once. */
export function checkLongResume(): Promise<string> {
  return LocalFleet.with([], async fleet => {
    const generate = {
      workload: 'produce-consume',
      brokers: 3,
      chaosMs: 1_000,
      operations: 20,
      defects: [DEFECT],
    } as const
    await fleet.startInstantWorker({ threads: 20, samples: 12, wallMs: 200, search: 'learning', generate })
    const flags = ['--seeds', '4500', '--save-corpus', 'corpus.json', '--no-shrink', '--redis', fleet.url]
    const args = ['run', ...CHEAP, ...flags, ...REPORTERS]
    const whole = await answersOf(fleet, 'whole', fleet.trial('whole', args))
    const first = fleet.trial('resumed', args)
    await until('1000 trials', () => trialsOf(fleet, 'resumed').length >= 1_000)
    await fleet.ask(client => client.flushall())
    await killStarter(fleet, 'resumed', first, 3_000)
    const second = fleet.trial('resumed', ['run', '--resume', '--redis', fleet.url])
    const resumed = await answersOf(fleet, 'resumed', second)
    const counted = ({ failures, digests: _digests, knownBehaviours: _known, ...rest }: typeof whole) => ({
      ...rest,
      failures: failures.map(({ others, unlisted = 0, ...failure }) => ({
        ...failure,
        others: others.length + unlisted,
      })),
    })
    assert.ok(
      resumed.failures.some(({ unlisted }) => unlisted !== undefined),
      second.output,
    )
    assert.deepEqual(counted(resumed), counted(whole))
    assert.equal(fleet.read('resumed', 'corpus.json'), fleet.read('whole', 'corpus.json'))
    await fleet.trial('resumed', ['merge', 'trials.jsonl', 'trials.jsonl.1']).prints('4500 trials: ')
    await assertNothingLeft(fleet)
    return `4500 trials, ${whole.invalid} failing; Redis emptied, the starter killed and resumed from sums`
  })
}
