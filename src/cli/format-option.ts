/** `--reporter` for the commands without a verdict, which print one text in a choice of formats. */
import { reporterSpec } from './reporters/reporter-spec.ts'
import { amongNames, ValueOption } from './value-option.ts'

export function formatOption(names: readonly string[]): ValueOption {
  const isValue = (word: string): boolean => word.includes('=') || amongNames(names)(word)
  const description = `${names.join(', ')}; NAME=PATH writes a file`
  return new ValueOption('--reporter <NAME...>', description, isValue).default(['pretty'])
}

/** @throws TrialError('usage') */
export const formatsOf = <Name extends string>(lists: readonly string[], names: readonly Name[]) =>
  [...new Set(lists.flatMap(list => list.split(',')))].map(spec => reporterSpec(spec, names))
