/** The script of a workload's client that performs generated operations. */
import { shownValue } from '../../../src/base/text/shown-value.ts'
import { TrialError } from '../../../src/base/trial-error.ts'
import type { Script } from '../scripts/run-script.ts'
import { callsOf, recordOperation, type ScriptContext } from '../scripts/script-context.ts'
import type { GeneratedClients, GeneratorDefinition } from './definition.ts'
import { Performer } from './perform.ts'
import type { UserContext } from '../user-state.ts'

export function clientScript(definition: GeneratorDefinition, clients: GeneratedClients, own: UserContext): Script {
  const performer = new Performer(clients, own)
  const run = async (context: ScriptContext): Promise<void> => {
    const invoke = await definition.client(context)
    if (typeof invoke !== 'function')
      throw new TrialError(
        'config',
        `\`client\` of ${clients.owner} returned ${shownValue(invoke)}`,
        'return the async function that performs one operation',
      )
    await performer.run({
      get isStopping() {
        return context.isStopping
      },
      sleep: context.sleep,
      record: (f, value) => recordOperation(own, callsOf(context), f, value),
      invoke: (operation, isFinal) => callsOf(context).performGenerated(operation, one => invoke(one, { isFinal })),
    })
  }
  return context =>
    new Promise((resolve, reject) => {
      run(context).then(resolve, reject)
      // The script must end even if the user's function never returns.
      performer.progress.abandoned.onSettled(() =>
        own.env.timer(0, () => {
          own.edge.touched()
          resolve()
        }),
      )
    })
}
