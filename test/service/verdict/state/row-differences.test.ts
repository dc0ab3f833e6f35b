/** Tests how the rows of two runs are paired when their primary keys differ. */
import { expect, it } from 'vitest'
import type { StateRow } from '../../../../src/service/verdict/observation/rows.ts'
import { rowDifferences } from '../../../../src/service/verdict/state/row-differences.ts'

const invoice = (number: number, id: number) =>
  ({
    cells: new Map(Object.entries({ number: String(number), order: `ord-${id}` })),
    ids: [id],
    source: { key: ['number'] },
  }) as unknown as StateRow

it('rowDifferences pairs rows by the id of their record rather than by their primary key', () => {
  const first = invoice(1, 1_000_001)
  const second = invoice(2, 1_000_002)
  const found = rowDifferences([first, second], [invoice(2, 1_000_001), invoice(3, 1_000_002)])
  expect(found).toMatchObject([
    { kind: 'changed', expected: first, key: ['order'], keyHolders: [second] },
    { kind: 'changed', expected: second, key: ['order'] },
  ])
})
