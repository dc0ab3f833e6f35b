/** Loads the model of `trial check --model FILE`, and tells the mistakes of that model from ours. */
import { statSync } from 'node:fs'
import { types } from 'node:util'
import * as z from 'zod/mini'
import { ExitCall, withoutExit } from '../../../workloads/user/scripts/refuse-exit.ts'
import type { Model } from '../../../checkers/linearizability/model.ts'
import { thrownAt } from '../../../workloads/user/scripts/thrown-at.ts'
import { isFields } from '../../base/kinds.ts'
import { findMismatch } from '../../base/schema.ts'
import { closest } from '../../base/text/closest.ts'
import { shownValue } from '../../base/text/shown-value.ts'
import { listed } from '../../base/text/words.ts'
import { TrialError } from '../../base/trial-error.ts'
import { importUsersFile } from '../../trial/input/load-config.ts'
import type { CheckOutcome } from './check-request.ts'

const HINT = 'write `export default { name, functions, init, step }`; docs/reference/api.md describes Model'
const OPTIONAL_METHODS = [
  'branches',
  'onClientEnd',
  'onFaults',
  'hash',
  'equal',
  'changes',
  'leaves',
  'element',
  'partition',
  'describe',
  'describeState',
] as const satisfies readonly (keyof Model)[]

const HINTS = ['changes', 'leaves', 'element'] as const

const method = z.custom(
  value => typeof value === 'function' && !types.isAsyncFunction(value),
  'a function that is not async',
)
const modelSchema = z.object({
  name: z.string(),
  functions: z.array(z.string()),
  init: z.custom(value => value !== undefined && typeof value !== 'function', 'the initial state itself'),
  step: method,
  ...Object.fromEntries(OPTIONAL_METHODS.map(name => [name, z.optional(method)])),
})

/** Calls `use` with the model in this file. @throws TrialError if the model throws or calls `process.exit` */
export async function withModel<T>(path: string, use: (model: Model) => T): Promise<T> {
  const model = await withoutExit(() => loadModel(path)).catch((error: unknown) => {
    throw asMistakeOfModel(error, `the model in '${path}'`)
  })
  return withoutExit(async () => use(model)).catch((error: unknown) => {
    throw asMistakeOfModel(error, `the model '${model.name}' in '${path}'`)
  })
}

/** The default export, or else the only export with a `step`. @throws TrialError */
async function loadModel(path: string): Promise<Model> {
  const refuse = (problem: string, hint = HINT): never => {
    throw new TrialError('usage', `model file '${path}' ${problem}`, hint)
  }
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true)
    refuse('does not exist', 'give --model the path of a module, or the name of a built-in model')
  const module = await importUsersFile(path, loaded => loaded, {
    code: 'usage',
    what: 'model file',
    hint: 'correct that error; the file must load, and export a model',
  })
  const exported = Object.entries({ ...(module as object) }).filter(([, one]) => isFields(one) && 'step' in one)
  const chosen = exported.find(([name]) => name === 'default') ?? exported[0]
  if (chosen === undefined) return refuse('exports no object with a `step`')
  if (chosen[0] !== 'default' && exported.length > 1)
    refuse(`exports the models ${listed(exported.map(([name]) => name))}`, 'make one of them the default export')
  const wrong = findMismatch(modelSchema, chosen[1])
  if (wrong !== undefined)
    refuse(`has ${shownValue(wrong.value)} as \`${wrong.path}\`, which must be ${wrong.expected}`)
  return chosen[1] as Model
}

/** Names that may be misspelt, which are no error because a model may have helpers, and what helps a search that gave up. */
export function notesOnModel(model: Model, { results }: CheckOutcome): string[] {
  const absent = OPTIONAL_METHODS.filter(name => model[name] === undefined)
  const notes = Object.entries(model).flatMap(([name, value]) => {
    const meant = typeof value === 'function' && !(name in modelSchema.shape) ? closest(name, absent) : undefined
    return meant === undefined ? [] : `The checker does not call \`${name}\` of the model. Did you mean \`${meant}\`?`
  })
  if (!results.some(({ reasonCode }) => reasonCode === 'search-limit')) return notes
  const hints = HINTS.filter(name => absent.includes(name)).map(name => `\`${name}\``)
  const shorter =
    hints.length === 0
      ? ''
      : ` It may be shorter if the model has ${listed(hints, 'or')}; see Model in docs/reference/api.md.`
  return [...notes, `--budget and --time limit the search.${shorter}`]
}

/** An error that the code of the model has thrown, as a mistake of its author. Any other error is unchanged. */
function asMistakeOfModel(error: unknown, subject: string): unknown {
  const place = error instanceof TrialError ? undefined : thrownAt(error)
  if (error instanceof ExitCall)
    return new TrialError(
      'usage',
      `${subject} called ${error.message}${place === undefined ? '' : ` (${place})`}`,
      'to reject a result, return [false, state] from `step`',
    )
  if (place === undefined && error instanceof Error) return error
  return new TrialError(
    'usage',
    `${subject} threw: ${error instanceof Error ? `${error.message} (${place})` : shownValue(error)}`,
    'no function of a model may throw: each must take any call and result, and undefined for an unknown outcome',
  )
}
