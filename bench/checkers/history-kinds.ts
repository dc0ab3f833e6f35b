/** The kinds of histories that our checker and the program in `test/e2e/porcupine` both have a model for. */
import type { LinearizabilityOptions } from '../../checkers/linearizability/check-linearizability.ts'
import { MODELS } from '../../checkers/linearizability/models.ts'
import { bank, stack, text, withoutHints } from './user-models.ts'

export const HISTORY_KINDS = {
  register: { model: MODELS['register']! },
  cas: { model: MODELS['cas-register']! },
  counter: { model: MODELS['counter']! },
  text: { model: text, independent: true },
  set: { model: MODELS['set']! },
  queue: { model: MODELS['fifo-queue']! },
  bag: { model: MODELS['unordered-queue']! },
  mutex: { model: MODELS['mutex']! },
  stack: { model: stack },
  bank: { model: bank },
} satisfies Record<string, LinearizabilityOptions>

export type HistoryKind = keyof typeof HISTORY_KINDS

export const isHistoryKind = (name: string): name is HistoryKind => Object.hasOwn(HISTORY_KINDS, name)

/** @param hasUsersHints built-in models keep their hints in either case */
export function optionsOf(kind: HistoryKind, hasUsersHints = true): LinearizabilityOptions {
  const options: LinearizabilityOptions = HISTORY_KINDS[kind]
  const { model } = options
  return hasUsersHints || MODELS[model.name] === model ? options : { ...options, model: withoutHints(model) }
}
