// Uses sqlite3. The file beside this one has what version 5.1.7 printed with its native add-on.
const { errorText, text } = require('./show.cjs')

/** Calls a method, and prints what its callback gets. */
const call = (target, method, ...given) =>
  new Promise(resolve =>
    target[method](...given, function (error, ...results) {
      const result = error ? errorText(error) : text([error, ...results, this.lastID, this.changes])
      resolve(console.log(`${method} ${text(given[0])}: ${result}`))
    }),
  )

module.exports = async ({ Database, Statement, OPEN_READONLY }, folder) => {
  const db = new Database(`${folder}/callbacks.db`)
  await call(db, 'exec', 'CREATE TABLE t (id INTEGER PRIMARY KEY, name TEXT, up REFERENCES t); SELECT 1')
  await call(db, 'run', 'INSERT INTO t VALUES (?, ?, ?)', 1, 'a', 99)
  await call(db, 'run', 'INSERT INTO t VALUES ($id, :name, ?3)', { $id: 2, ':name': 7, 3: true })
  await call(db, 'run', 'INSERT INTO t (id) VALUES (?)', [1])
  await call(db, 'run', 'INSERT INTO t (id) VALUES (?)', [5, 6])
  await call(db, 'all', 'SELECT ? a, ? b, ? c, ? d, ? e, "text" f', [1.5, new Date(5), Buffer.of(1), {}, undefined])
  await call(db, 'all', 'SELECT * FROM missing')
  const select = new Statement(db, 'SELECT * FROM t')
  for (const method of ['get', 'get', 'get', 'get', 'reset', 'get', 'all']) await call(select, method)
  await call(select, 'each', (_, row) => console.log(text(row)))
  await call(db, 'close')
  await call(select, 'finalize')
  await call(select, 'get')
  const calls = []
  db.serialize(() => {
    for (const sql of ['CREATE TABLE u (a)', 'INSERT INTO u VALUES (1)']) calls.push(call(db, 'run', sql))
    calls.push(call(db, 'get', 'SELECT count(*) FROM u'))
  })
  await Promise.all(calls)
  await call(
    db,
    'exec',
    'PRAGMA foreign_keys = ON; CREATE TABLE v (a UNIQUE, up REFERENCES v (a) DEFERRABLE INITIALLY DEFERRED)',
  )
  await call(db, 'get', 'INSERT INTO v VALUES (1, 2) RETURNING a')
  await call(db, 'all', 'SELECT * FROM v')
  const other = new Database(`${folder}/callbacks.db`)
  await call(db, 'exec', 'BEGIN IMMEDIATE')
  setTimeout(() => db.exec('COMMIT'), 100)
  await call(other, 'run', 'INSERT INTO u VALUES (2)')
  await call(db, 'exec', 'BEGIN IMMEDIATE')
  other.configure('busyTimeout', 20)
  setTimeout(() => db.exec('COMMIT'), 500)
  await call(other, 'run', 'INSERT INTO u VALUES (3)')
  await call(other, 'close')
  await call(other, 'exec', 'SELECT 1')
  const missing = await new Promise(resolve => new Database(`${folder}/none.db`, OPEN_READONLY, resolve))
  console.log(errorText(missing))
}
