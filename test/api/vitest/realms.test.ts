/** Values that pass between the package and a test in another realm, as in Jest. */
import { deepStrictEqual } from 'node:assert'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { copyValue } from '../../../src/base/copy-value.ts'
import { isPlainObject } from '../../../src/base/kinds.ts'
import { isDate, isError, isPromise, isRegExp } from '../../../src/base/runtime/built-ins.ts'
import { copyInto, type Realm } from '../../../src/api/commonjs/copy-into.ts'
import { withTestEnvironment } from '../../../src/api/commonjs/test-environment.ts'

const realm: Realm = runInNewContext('globalThis', { process: { env: { ...process.env, OF_TEST: '1' } }, console })
const rowsIn = (of: Realm) =>
  of.Array.of(Object.assign(new of.Object(), { at: new of.Date(1), tags: new of.Set([1]), by: new of.Map([[1, 2]]) }))

it('a check gets data and results of queries that strict assertions accept', () => {
  const trial = copyInto(realm, { rows: rowsIn(globalThis), sql: () => rowsIn(globalThis) })
  expect(() => deepStrictEqual(rowsIn(globalThis), rowsIn(realm))).toThrow()
  deepStrictEqual([trial.rows, trial.sql()], [rowsIn(realm), rowsIn(realm)])
})

it("a test's values are recognised", () => {
  const values = [
    new realm.TypeError(),
    new realm.Date(),
    new realm.RegExp('a'),
    realm.Promise.resolve(),
    new realm.Object(),
  ]
  const kinds = [isError, isDate, isRegExp, isPromise, isPlainObject]
  expect(values.map(value => kinds.filter(is => is(value)))).toEqual(kinds.map(is => [is]))
})

it("a test's value is copied when it is stored, so that a later change does not reach the database", () => {
  const rows = rowsIn(realm)
  const stored = copyValue(rows)
  rows[0]!.at.setTime(2)
  rows[0]!.tags.clear()
  rows[0]!.by.clear()
  deepStrictEqual(stored, rowsIn(realm))
})

it("trials see the test's variables only while they run", async () => {
  expect(await withTestEnvironment(realm, async () => process.env['OF_TEST'])).toBe('1')
  expect(process.env['OF_TEST']).toBeUndefined()
})
