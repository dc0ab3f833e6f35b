// Uses better-sqlite3. The file beside this one has what version 12.11.1 printed with its native add-on.
const { show } = require('./show.cjs')

function values(db) {
  const get = (sql, ...given) => db.prepare(sql).get(...given)
  show('types', () =>
    get('SELECT ? a, typeof(?) b, ? c, ? d, ? e, ? f', 1, 1, 'ä\0😀', Buffer.of(0, 1), null, 2n ** 62n),
  )
  show('empty', () => get('SELECT ? a, ? b, ? c', '', Buffer.alloc(0), undefined))
  show('safe', () => db.prepare('SELECT 9007199254740993 a, 1.5 b').safeIntegers().get())
  show('named', () => get("SELECT @a a, :b b, $c c, @a d, ? e, ':no' f -- ?", 5, { a: 1, b: 2, c: 3, other: 4 }))
  show('numbered', () => get('SELECT ?2 a, ?1 b', { 1: 'x', 2: 'y' }))
  for (const given of [[], [1, 2], [true], [new Date(0)], [2n ** 63n], [[1]]])
    show('one', () => get('SELECT ? a', ...given))
  for (const given of [[], [{}], [new Map()], [{ a: 1 }, {}]]) show('name', () => get('SELECT @a a', ...given))
  for (const sql of ['', 'SELECT 1; SELECT 2', 'SELECT 1; -- x', 'SELEC', 'SELECT "no"', 7])
    show('text', () => get(sql))
}

function statements(db) {
  const run = (sql, ...given) => db.prepare(sql).run(...given)
  show('insert', () => run("INSERT INTO t VALUES (1, 'a', 1, NULL), (2, 'b', 1, 1)"))
  show('no change', () => run('CREATE TABLE u (a INT) STRICT'))
  show('with', () => run('WITH w AS (SELECT 1) UPDATE t SET n = 2 WHERE id IN w RETURNING id'))
  for (const row of ["1, 'x', 1, 1", "3, 'a', 1, 1", '3, NULL, 1, 1', "3, 'x', 0, 1", "3, 'x', 1, 9", "'k', 'x', 1, 1"])
    show('constraint', () => run(`INSERT INTO t VALUES (${row})`))
  show('strict', () => run("INSERT INTO u VALUES ('x')"))
  const select = db.prepare('SELECT id, name AS called, n + 1 FROM t')
  show('shapes', () => [select.all(), select.pluck().all(), select.raw().get(), select.expand().get()])
  show('columns', () => select.columns())
  const texts = ['SELECT 1', 'BEGIN', 'BEGIN IMMEDIATE', 'DELETE FROM t RETURNING id', 'DROP TABLE u']
  show('kinds', () => texts.map(sql => db.prepare(sql)).map(one => [one.reader, one.readonly]))
  show('no data', () => db.prepare('DELETE FROM u').all())
  const bound = db.prepare('SELECT ? a').bind(3)
  show('bound', () => [bound.get(), bound.get()])
  show('bound twice', () => bound.get(1))
  for (const row of select.raw().iterate()) {
    show('iterated', () => [row, select.busy, bound.get()])
    show('write meanwhile', () => run('DELETE FROM u'))
    break
  }
  db.exec('BEGIN; INSERT INTO u VALUES (1); SAVEPOINT s; INSERT INTO u VALUES (2); ROLLBACK TO s')
  show('savepoint', () => [db.inTransaction, db.exec('COMMIT').inTransaction, db.prepare('SELECT * FROM u').all()])
}

function functions(db) {
  const all = sql => db.prepare(sql).raw().all()
  db.function('twice', value => value * 2)
  db.function('fails', () => JSON.parse('1').no.such)
  db.function('odd', () => ({}))
  db.function('nested', () => all('SELECT 1'))
  db.aggregate('list', { start: () => [], step: (list, one) => void list.push(one), result: list => list.join() })
  for (const call of ['twice(4)', 'twice()', 'fails()', 'odd()', 'nested()']) show(call, () => all(`SELECT ${call}`))
  show('aggregate', () => [all('SELECT list(id), list(name) FROM t'), all('SELECT list(id) FROM t GROUP BY n')])
  show('aggregate of nothing', () => all('SELECT list(id) FROM t WHERE 0'))
}

function locks(Database, file, mode) {
  const [a, b] = [new Database(file, { timeout: 5 }), new Database(file, { timeout: 5 })]
  const count = db => db.prepare('SELECT count(*) FROM t').pluck().get()
  show(mode, () => a.prepare(`PRAGMA journal_mode = ${mode}`).get())
  a.exec('CREATE TABLE t (a); BEGIN; INSERT INTO t VALUES (1)')
  show('reads beside a writer', () => count(b))
  show('writes beside a writer', () => void b.exec('INSERT INTO t VALUES (2)'))
  b.exec('BEGIN; SELECT * FROM t')
  show('commits beside a reader', () => void a.exec('COMMIT'))
  show('writes on an old snapshot', () => void b.exec('INSERT INTO t VALUES (2)'))
  b.exec('ROLLBACK')
  if (a.inTransaction) a.exec('COMMIT')
  show('after', () => [count(b), b.prepare('PRAGMA synchronous').get(), a.prepare('PRAGMA synchronous').get()])
  show('read only', () => new Database(file, { readonly: true }).exec('DELETE FROM t'))
  show('closed', () => count(a.close()))
}

function syncLevels(Database, folder) {
  const level = (name, sql) => {
    const db = new Database(`${folder}/${name}.db`).exec(sql)
    show(sql, () => db.prepare('PRAGMA synchronous').get())
    db.close()
  }
  level('alone', 'PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; CREATE TABLE t (a)')
  level('alone', 'BEGIN; INSERT INTO t VALUES (1)')
  level('alone', 'PRAGMA journal_mode = DELETE; INSERT INTO t VALUES (1)')
}

function failingCommits(db) {
  db.exec('CREATE TABLE late (up REFERENCES t DEFERRABLE INITIALLY DEFERRED)')
  const insert = db.prepare('INSERT INTO late VALUES (999) RETURNING up')
  show('run with a commit that fails', () => insert.run())
  show('get with a commit that fails', () => insert.get())
  show('iterate with a commit that fails', () => {
    const [row] = insert.iterate()
    return row
  })
}

module.exports = (Database, folder) => {
  const db = new Database(':memory:')
  db.exec('CREATE TABLE t (id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE, n CHECK (n > 0), up REFERENCES t)')
  for (const part of [values, statements, functions, failingCommits]) part(db)
  syncLevels(Database, folder)
  for (const mode of ['DELETE', 'WAL']) locks(Database, `${folder}/${mode}.db`, mode)
  show('missing', () => new Database(`${folder}/none.db`, { fileMustExist: true }))
  require('node:fs').writeFileSync(`${folder}/text.db`, 'no database '.repeat(20))
  show('no database', () => new Database(`${folder}/text.db`).exec('CREATE TABLE t (a)'))
}
