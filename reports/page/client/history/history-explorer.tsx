/** The interactive view of an imported history, of which only the operations are known. */
import type { PageData, PageOperation } from '../../page-data.ts'
import { operationText } from '../../operation-text.ts'
import { Controls } from '../controls.tsx'
import { HistoryDiagram } from './history-diagram.tsx'
import type { ProcessRow } from './history-bars.ts'
import { stepTimesOf } from '../drawn-steps.ts'
import { StepTitle, Texts, Why } from '../step-parts.tsx'
import { distinct } from '../run.ts'
import type { Times, TimeView } from '../time-view.ts'

export function historyTimes({ operations, story }: PageData): Times {
  const timesOf = ({ from, to }: PageOperation): number[] => (to === null ? [from] : [from, to])
  const marked = operations.filter(({ part }) => part !== 'none')
  const impossible = marked.filter(({ part }) => part === 'impossible')
  const shown = impossible.length > 0 ? impossible : marked
  const told = story.flatMap(({ time }) => (time === null ? [] : [time]))
  const moments = distinct([0, ...operations.flatMap(timesOf), ...told])
  const end = operations.reduce((last, { from, to }) => Math.max(last, from, to ?? 0), 0)
  const storyTimes = distinct(told.length > 0 ? told : shown.flatMap(timesOf))
  return { end, moments, storyTimes, stepTimes: stepTimesOf(story, end), isOrder: true }
}

interface Props {
  readonly view: TimeView
  readonly data: PageData
  readonly rows: readonly ProcessRow[]
  readonly showKeys: () => void
}

const MAX_SHOWN = 12

export function HistoryExplorer({ view, data, rows, showKeys }: Props) {
  const { cursor: time, selected } = view
  const contents = data.details?.[selected]?.contents
  const here = data.operations.filter(({ from, to }) => from <= time && (to ?? Infinity) >= time)
  return (
    <div class="explorer">
      <Controls view={view} showKeys={showKeys} />
      <HistoryDiagram view={view} rows={rows} />
      {selected >= 0 && (
        <div class="moment">
          <StepTitle data={data} index={selected} />
          <div class="halves">
            <Why data={data} index={selected} />
            <section class="exchange">{contents && <Texts {...contents} />}</section>
          </div>
        </div>
      )}
      <div class="moment now">
        <time>{view.shown(time)}</time>
        <div aria-live="polite">
          {here.slice(0, MAX_SHOWN).map(operation => (
            <p key={operation.index} class={operation.part === 'impossible' ? 'told' : ''}>
              <b>{operation.host || `process ${operation.process}`}</b> {operationText(operation)}
              {operation.part === 'impossible' && ': no order explains it'}
              {operation.order !== null && <span class="dim"> number {operation.order} in the order</span>}
            </p>
          ))}
          {here.length === 0 && <p class="dim">No operation is running.</p>}
          {here.length > MAX_SHOWN && <p class="dim">and {here.length - MAX_SHOWN} more</p>}
        </div>
      </div>
    </div>
  )
}
