/** Tests the rows that `trial init` seeds. */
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

const CARDS = `CREATE TABLE owners (id int PRIMARY KEY);
  CREATE TABLE cards (code text PRIMARY KEY, owner int NOT NULL REFERENCES owners, balance int NOT NULL);
  CREATE TABLE redemptions (id text PRIMARY KEY, code text NOT NULL, status text NOT NULL)`

const giftCards = (handler: string): string =>
  installed({
    'a.json': '{"redemptionId":"r-1","code":"GIFT-7","amount":250}',
    'package.json': JSON.stringify({ name: 'cards', main: 'main.js', dependencies: { kafkajs: '2', pg: '8' } }),
    'schema.sql': CARDS,
    'main.js': program({
      brokers: "process.env.KAFKA_BROKERS.split(',')",
      before: "const pool = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL })",
      handler: `const { redemptionId, code, amount } = record\n${handler}`,
    }),
  })

const LOST_UPDATE = `
  await pool.query("INSERT INTO redemptions VALUES ($1, $2, 'declined') ON CONFLICT DO NOTHING", [redemptionId, code])
  const { rows } = await pool.query('SELECT balance FROM cards WHERE code = $1', [code])
  if (rows.length === 0 || rows[0].balance < amount) return
  await pool.query('UPDATE cards SET balance = $1 WHERE code = $2', [rows[0].balance - amount, code])
  await pool.query("UPDATE redemptions SET status = 'approved' WHERE id = $1", [redemptionId])`

/** A record has a result even if its UPDATE misses the row. */
const DEBIT = `
  const debit = 'UPDATE cards SET balance = balance - $1 WHERE code = $2 AND balance >= $1'
  const state = (await pool.query(debit, [amount, code])).rowCount > 0 ? 'approved' : 'declined'
  const insert = 'INSERT INTO redemptions VALUES ($1, $2, $3) ON CONFLICT DO NOTHING'
  await pool.query(insert, [redemptionId, code, state])`

it.each([
  ['with samples', ['--record', 'parcels=a.json']],
  ['without samples', []],
])('writes input in whose variants records share the rows that they update, %s', LONG, async (_, options) => {
  const cwd = giftCards(LOST_UPDATE)
  await trial(cwd, 'init', ...options)
  const aimed = ['--variant', 'shared:value.code', '--scenario', 'no fault', '--seed', '1', '--seeds', '3']
  const { code, stdout, stderr } = await trial(cwd, 'run', ...aimed, '--jobs', '1', '--no-shrink', '--no-report')
  expect([code, stdout], stderr).toEqual([1, expect.stringContaining('wrong-state')])
})

it('seeds the rows that a real process updates, one for each record', LONG, async () => {
  const cwd = giftCards(DEBIT)
  const { stdout, stderr } = await trial(cwd, 'init', '--record', 'parcels=a.json', '--', 'node', 'main.js')
  const config = configIn(cwd)
  expect(config, stdout + stderr).toMatch(/ids: \[[^\]]*'value.code'/)
  expect(config.replace(/\s+/g, ' ')).toMatch(/seed: id => .*owners: .*cards: \{ code: `GIFT-/)
})

const FEE = `
  const house = await pool.query("SELECT balance FROM cards WHERE code = 'house'")
  if (house.rows.length === 0) return
  ${LOST_UPDATE}`

it("keeps a constant row beside the records' rows of the same table", LONG, async () => {
  const cwd = giftCards(FEE)
  const { stdout, stderr } = await trial(cwd, 'init', '--record', 'parcels=a.json')
  const config = configIn(cwd).replace(/\s+/g, ' ')
  expect(config, stdout + stderr).toMatch(/seed: id => .*cards: \{ code: `GIFT-/)
  expect(config).toMatch(/cards: \{ code: 'house'/)
})
