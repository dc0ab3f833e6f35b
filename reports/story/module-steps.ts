/** Builds story steps for the sends, statements and calls with which a module has performed its operations. */
import type { StoryRun } from './story-rules.ts'
import { stepAt, type StoryStep } from './story.ts'
import { type Work, workLog } from './work-log.ts'

const MAX_WRITES = 4
const VERBS: Readonly<Record<Work['kind'], string>> = { send: 'sends', statement: 'runs', call: 'calls' }

/**
 * The history shows only that an operation has ended. These steps show that it wrote twice, or never learned the
 * outcome. They begin at the first interrupted write, or else are the last writes before `end`.
 */
export function moduleSteps(run: StoryRun, end: number): StoryStep[] {
  const writes = workLog(run).works.filter(({ isWrite, event }) => isWrite && event.time <= end)
  const first = writes.findIndex(({ isInterrupted, effect }) => isInterrupted || effect !== 'done')
  const shown = first < 0 ? writes.slice(-MAX_WRITES) : writes.slice(first, first + MAX_WRITES)
  return shown.map(work => stepAt({ code: 'written' }, textOf(work, run), work.index, work.event))
}

function textOf(work: Work, { history, nameOf }: StoryRun): string {
  const { event, kind, detail, outcome } = work
  const latest = history.findLast(({ node, time }) => node === event.host && time <= event.time)
  const during = latest?.type === 'invoke' ? `During its ${latest.f}, ` : ''
  return `${during}${nameOf(event.host)} ${VERBS[kind]} ${detail}${outcome ? `, but ${outcome}` : ''}.`
}
