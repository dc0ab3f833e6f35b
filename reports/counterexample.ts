/** The input and the diff of a failed property or a wrong state, as each renderer shows them. */
import type { CounterexampleSection } from './report-model.ts'

/** The parts that are not empty, with a label for the terminal and a title for pages. */
export const counterexampleParts = (section: CounterexampleSection | undefined) =>
  [
    { label: 'input', title: 'Counterexample', lines: section?.input ?? [] },
    {
      label: 'diff',
      title: section?.writers ? 'Diff of the state' : 'Diff of the assertion',
      lines: section?.diff ?? [],
    },
    { label: 'writers', title: 'Written by', lines: section?.writers ?? [] },
  ].filter(({ lines }) => lines.length > 0)
