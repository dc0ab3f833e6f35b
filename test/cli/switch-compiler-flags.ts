/** A program that starts and ends short campaigns many times while V8 compiles in the background. */
import { optimiseLess } from '../../src/campaign/short-campaign.ts'

const ROUNDS = 300
const SWITCHES = 20
const CALLS = 500
/** V8 inlines a function of this size by default, but not in a short campaign. */
const BODY = Array.from({ length: 14 }, (_, step) => `x = (x * 3 + ${step}) | 0`).join(';')

function callOften(caller: (x: number) => number): void {
  for (let call = 0; call < CALLS; call++) caller(call)
}

for (let round = 0; round < ROUNDS; round++) {
  // Each round has another source text, so that V8 must compile again.
  const source = `const callee = x => { ${BODY}; return x + ${round} }; return x => callee(callee(callee(x)))`
  const caller = new Function(source)() as (x: number) => number
  for (let turn = 0; turn < SWITCHES; turn++) {
    const restore = optimiseLess()
    callOften(caller)
    restore()
    callOften(caller)
  }
}
