/**
 * Finds an outbox relay that is a separate program, and adds it to the draft config of `trial init`. The relay is
 * assumed to need the same settings as its service.
 */
import type { Draft } from '../draft.ts'
import { TESTS } from '../project/find-programs.ts'
import { ProgramCode } from '../parsers/code/program-code.ts'
import { isBelow } from '../project/project.ts'
import { SOURCE } from '../project/sources.ts'
import type { FoundService } from '../project/survey.ts'
import { programOf } from './responders.ts'

const RELAY_FILE = /(?:outbox|relay|publisher|poller)[^/]*(?:\/(?:index|main)\.\w+)?$/i

/** @returns undefined if the project has no relay, or if the draft already has other programs */
export function withRelay(draft: Draft, { sources, folder, files }: FoundService): Draft | undefined {
  if (draft.programs !== undefined) return undefined
  const { project } = sources
  const others = project.files.filter(
    file => isBelow(folder, file) && SOURCE.test(file) && !TESTS.test(file) && !files.includes(file),
  )
  const entry = others
    .filter(file => RELAY_FILE.test(file))
    .find(file => {
      const code = new ProgramCode(project, sources.reachable(file))
      const isImported = others.some(other => other !== file && sources.reachable(other).includes(file))
      return (
        code.words.some(word => /outbox/i.test(word)) && code.callsOf('send', 'sendBatch').length > 0 && !isImported
      )
    })
  if (entry === undefined) return undefined
  return { ...draft, programs: [programOf({ ...draft, name: 'relay', entry, args: [] })] }
}
