/** Finds the relay of an outbox that is a program of its own. It is taken to have the settings of its service. */
import type { Draft } from '../draft.ts'
import { TESTS } from '../find-programs.ts'
import { isBelow } from '../project.ts'
import { SOURCE } from '../sources.ts'
import type { FoundService } from '../survey.ts'
import { programOf } from './responders.ts'

const NAMED = /(?:outbox|relay|publisher|poller)[^/]*(?:\/(?:index|main)\.\w+)?$/i

/** @returns undefined if the project has none, or the draft has other programs already */
export function withRelay(draft: Draft, { sources, folder, files }: FoundService): Draft | undefined {
  if (draft.programs !== undefined) return undefined
  const { project } = sources
  const others = project.files.filter(
    file => isBelow(folder, file) && SOURCE.test(file) && !TESTS.test(file) && !files.includes(file),
  )
  const entry = others
    .filter(file => NAMED.test(file))
    .find(file => {
      const text = sources
        .reachable(file)
        .map(one => project.text(one))
        .join('\n')
      const isImported = others.some(other => other !== file && sources.reachable(other).includes(file))
      return /outbox/i.test(text) && /\.send(?:Batch)?\(/.test(text) && !isImported
    })
  if (entry === undefined) return undefined
  return { ...draft, programs: [programOf({ ...draft, name: 'relay', entry, args: [] })] }
}
