/**
 * The least JavaScript around the add-ons of `better-sqlite3` and `sqlite3`, at the places where these packages have
 * theirs. The packages themselves compile C when they are installed; `npm run test:e2e -- services` runs the real one.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { folder } from '../programs.ts'

const SOURCES = {
  'better-sqlite3': `
    const addon = require('bindings')('better_sqlite3.node')
    class SqliteError extends Error {
      constructor(message, code) { super(message); this.code = code }
      get name() { return 'SqliteError' }
    }
    addon.setErrorConstructor(SqliteError)
    module.exports = class {
      #own
      constructor(file, { readonly = false, fileMustExist = false, timeout = 5000 } = {}) {
        this.#own = new addon.Database(file, file, file === ':memory:', readonly, fileMustExist, timeout, null, null)
      }
      get inTransaction() { return this.#own.inTransaction }
      prepare(sql) { return this.#own.prepare(sql, this, false) }
      exec(sql) { this.#own.exec(sql); return this }
      close() { this.#own.close(); return this }
      function(name, code) { this.#own.function(code, name, code.length, 2, false, false) }
      aggregate(name, { start, step, result }) { this.#own.aggregate(start, step, null, result, name, 1, 2, false, false) }
    }`,
  sqlite3: `
    const { Database, Statement } = (module.exports = require('./sqlite3-binding.js'))
    for (const { prototype } of [Database, Statement]) Object.assign(prototype, require('node:events').prototype)
    for (const method of ['run', 'get', 'all'])
      Database.prototype[method] = function (sql, ...given) {
        new Statement(this, sql, error => error && given.at(-1).call(this, error))[method](...given).finalize()
      }`,
}

/** @returns code that loads the package */
export function required(name: keyof typeof SOURCES): string {
  const library = join(folder, name, 'lib')
  mkdirSync(library, { recursive: true })
  writeFileSync(join(library, 'index.js'), SOURCES[name])
  return `require(${JSON.stringify(library)})`
}
