/** Tests the rows that `trial init` seeds for a real process. */
import { afterAll, expect, it } from 'vitest'
import { removeFolders, trial } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import { configIn, installed, program } from './projects.ts'

afterAll(removeFolders)

const INSERT =
  "await pool.query('INSERT INTO parcels VALUES ($1, $2) ON CONFLICT DO NOTHING', [record.id, record.depot])"

it.each([
  [
    'a lookup',
    `if ((await pool.query('SELECT 1 FROM depots WHERE code = $1', [record.depot])).rowCount > 0) ${INSERT}`,
  ],
  ['a foreign key', `${INSERT}.catch(() => {})`],
])('seeds the row that %s has missed', LONG, async (_, handler) => {
  const cwd = installed({
    'a.json': '{"id":1,"depot":"north"}',
    'application-prod.yml': 'vault:\n  pin: QWERTY',
    'package.json': JSON.stringify({ name: 'parcels', dependencies: { kafkajs: '2', pg: '8' } }),
    'schema.sql': `CREATE TABLE depots (code text PRIMARY KEY, name text NOT NULL,
        pin text NOT NULL CHECK (pin ~ '^[A-Z]{6}$'));
      CREATE TABLE parcels (id int PRIMARY KEY, depot text REFERENCES depots)`,
    'main.js': program({
      brokers: "process.env.KAFKA_BROKERS.split(',')",
      before: "const pool = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL })",
      handler,
    }),
  })
  const { code, stdout } = await trial(cwd, 'init', '--record', 'parcels=a.json', '--', 'node', 'main.js')
  expect([code, configIn(cwd)], stdout).toEqual([0, expect.stringContaining("seed: { depots: { code: 'north', name:")])
  expect(configIn(cwd)).not.toContain('QWERTY')
})
