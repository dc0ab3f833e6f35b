/** What services ask of their dependencies, and the errors that faults make these return. */
import { injectedErrorText, OPERATIONS } from '../../../src/simulator/api/injected-errors.ts'
import type { DependencyObservation } from '../../../src/simulator/api/observations/dependency.ts'
import { label, shownWithin, unlisted, type WordsFor } from './phrases.ts'

const MAX_SUBJECT = 160

export const DEPENDENCY_WORDS: WordsFor<DependencyObservation> = {
  'dependency-used': ({ client, operations }) =>
    unlisted(() => `sees the next ${OPERATIONS[operations[0]!]} of ${client}`),
  'injection-point': ({ names }) => unlisted(() => `is at the injection point ${names[0]}`),
  'dependency-failed': ({ operation, subject, ...injected }) => ({
    kind: 'failed',
    weight: 1,
    text:
      `has one ${OPERATIONS[operation]} hit by ${injectedErrorText(injected)}: ` +
      `${shownWithin(subject, MAX_SUBJECT)}`,
    label: label(String(injected.response?.status ?? injected.error), 'an error'),
    about: [],
  }),
}
