/** Tests that the arithmetic of a service, and not the name of a column, decides what a seeded number starts with. */
import { expect, it } from 'vitest'
import { projectOf } from '../../../src/init/project/project.ts'
import { quantitiesOf } from '../../../src/init/records/quantities.ts'

const COLUMNS = ['free_beds', 'taken']

it.for<readonly [string, string, readonly (string | undefined)[]]>([
  ['a.js', "query('UPDATE a SET free_beds = free_beds - $1, taken = taken + $1')", ['supply', 'counter']],
  ['a.js', 'if (row.freeBeds - row.taken < n) refuse(); row.taken -= n', ['supply', 'counter']],
  ['a.js', 'const left = Number(row.free_beds); if (left < order.n) row.taken++', ['supply', 'counter']],
  ['a.js', 'update({ freeBeds: { decrement: n }, taken: { increment: n } })', ['supply', 'counter']],
  ['a.js', "log('free_beds - taken', 'taken' + n); if (row.taken <= 0) f(row.free_beds)", [undefined, undefined]],
  ['a.py', 'row["free_beds"] -= n\nrow.taken += n', ['supply', 'counter']],
  ['a.py', 'run("SELECT a.free_beds - a.taken FROM a")', ['supply', 'counter']],
  ['a.go', 'package a\nfunc f() { r.FreeBeds -= n\nr.Taken++ }', ['supply', 'counter']],
  ['A.java', 'class A { void f() { r.getFreeBeds().subtract(n); taken++; } }', ['supply', 'counter']],
  ['A.java', 'class A { void f() { this.freeBeds -= n; taken += n; } }', ['supply', 'counter']],
  ['A.kt', 'fun f() { if (r.freeBeds - r.taken < n) g() }', ['supply', 'counter']],
])('reads %s: %s', ([file, code, expected]) => {
  const quantities = quantitiesOf(projectOf({ [file]: code }), [file])
  expect(
    COLUMNS.map(column =>
      quantities(
        column,
        COLUMNS.filter(other => other !== column),
      ),
    ),
  ).toEqual(expected)
})
