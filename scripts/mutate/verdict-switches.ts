/**
 * The switches of `mutate:verdict`, in each thread and process of the tests. `MUTANT` has the number of the one that is
 * on. Each mutant that would act leaves a line in the file of `TEST_TIMES`, before the line of the running test.
 */
import { appendFileSync, statSync } from 'node:fs'
import { connect } from './switches.ts'

export * from './switches.ts'

const { MUTANTS, MUTANT, TEST_TIMES } = process.env
const on = Uint8Array.from({ length: Number(MUTANTS) }, (_, id) => Number(String(id) === MUTANT))
const noted = new Set<string | symbol>()
let lastSize = 0

/** A test that has ended has made the file longer, so the next test notes its own mutants. */
function note(file: string, id: string | symbol): void {
  if (statSync(file).size !== lastSize) noted.clear()
  if (noted.has(id)) return
  noted.add(id)
  appendFileSync(file, `${String(id)}\n`)
  lastSize = statSync(file).size
}

const acted = new Proxy(new Uint8Array(0), {
  set(_flags, id) {
    if (TEST_TIMES !== undefined) note(TEST_TIMES, id)
    return true
  },
})
connect({ on, acted, ran: new Uint8Array(0) })
