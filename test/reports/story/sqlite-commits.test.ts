/**
 * Tests that a story reports an SQLite commit as lost exactly if the restarted process does not find its row after a
 * power failure.
 */
import { expect, it } from 'vitest'
import { attemptLog } from '../../../reports/story/service/attempt-log.ts'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { observeSqlite } from '../../../src/service/databases/observed-sqlite.ts'
import { trial } from '../../service/hosting/node/programs.ts'
import { LONG } from '../../long.ts'

const IDS = [1_000_001, 1_000_002, 1_000_003, 1_000_004, 1_000_005, 1_000_006]

/**
 * The program prints the ids that it finds, and inserts them if there are none. After the checkpoint, SQLite overwrites
 * its write-ahead log from the beginning.
 */
const WRITER = `const db = new (require('node:sqlite').DatabaseSync)('/data/a.db')
  db.exec('PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS t (id); PRAGMA synchronous = NORMAL')
  const found = db.prepare('SELECT id FROM t').all().map(({ id }) => id)
  print(found)
  for (const id of found.length > 0 ? [] : ${JSON.stringify(IDS)}) {
    db.exec(id % 2 ? 'INSERT INTO t VALUES (' + id + ')' : 'BEGIN; INSERT INTO t VALUES (' + id + '); COMMIT')
    if (id === ${IDS[0]}) db.exec('PRAGMA wal_checkpoint')
  }
  setInterval(() => {}, 1000)`

it(
  'a story reports exactly the SQLite rows that a power failure lost, wherever it cuts the write-ahead log',
  LONG,
  async () => {
    const counts = new Set<number>()
    for (let rootKey = 0; rootKey < 8; rootKey++) {
      const trace = new ColumnarTrace()
      let lastId = 0
      const nextId = (): number => ++lastId
      const { simulation, lines, run, start } = trial(
        { alone: WRITER },
        {
          simulation: { rootKey, trace, choices: { mode: 'drawn', delay: 0, delayMaxUs: 0, break: 0, tornWrite: 0.5 } },
          followSqlite: env => ({
            runs: observeSqlite(env, () => ({ source: null }), nextId),
            wrote() {},
            attached() {},
          }),
        },
      )
      await run(1)
      simulation.machine('alone').crashMachine()
      start('alone')
      await run(1)
      const timeline = buildTimeline(trace, { servers: [], faults: [] })
      const { attempts } = attemptLog({ timeline, trace })
      const kept = IDS.filter(id => attempts.find(one => one.isWrite && one.ids.includes(`${id}`))!.effect === 'done')
      expect(kept).toEqual(JSON.parse(lines['alone']![1]!))
      counts.add(kept.length)
    }
    expect(counts.size).toBeGreaterThan(2)
  },
)
