/** The input and the diff of a failed property, as each renderer shows them. */
import type { CounterexampleSection } from './report-model.ts'

/** The parts that are not empty, with a label for the terminal and a title for pages. */
export const counterexampleParts = (section: CounterexampleSection | undefined) =>
  [
    { label: 'input', title: 'Counterexample', lines: section?.input ?? [] },
    { label: 'diff', title: 'Diff of the assertion', lines: section?.diff ?? [] },
  ].filter(({ lines }) => lines.length > 0)
