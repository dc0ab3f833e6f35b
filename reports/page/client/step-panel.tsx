/** The tab of the selected step: its line of code, its request and response, and its causes. */
import { DATABASES } from '../../../src/config/databases.ts'
import { type FrameLine, frameOf, placeOf } from '../code-frame.ts'
import { firstAtLeast } from '../search-sorted.ts'
import { shownTime } from '../shown-time.ts'
import type { MessageBodies } from './bodies.ts'
import { messageName } from './diagram/scene.ts'
import type { ExplorerState } from './explorer-state.ts'
import { messageFate, messageTitle } from './message-words.ts'
import { Partition } from './partition.tsx'
import type { Run } from './run.ts'
import { Sentence } from './sentence.tsx'
import { StepTitle, Texts, Why } from './step-parts.tsx'

interface Props {
  readonly state: ExplorerState
  readonly bodies: MessageBodies
}

const CONTEXT = 3
const MAX_EVENTS = 3

export function StepPanel({ state, bodies }: Props) {
  const { run, selected, cursor } = state
  const { data } = run
  const source = sourceOf(state)
  const partition = state.partitions.own[0]
  // The tab of the partitions shows the same logs, so they are drawn only while this tab is open.
  const hasLogs = source === undefined && data.involved?.replicas !== false && state.tab === 'step'
  return (
    // The key closes whatever the reader has opened for another step.
    <div class="moment" key={`${selected} ${cursor}`}>
      <div class="now">
        <time hidden={data.story[selected]?.time === null}>{shownTime(cursor)}</time>
        <div aria-live="polite">
          {selected < 0 ? <Events state={state} /> : <StepTitle data={data} index={selected} />}
        </div>
      </div>
      {source !== undefined && <Code run={run} {...source} />}
      {hasLogs && partition !== undefined && <Partition state={state} name={partition} isWide />}
      <div class="halves">
        {selected >= 0 && <Why data={data} index={selected} />}
        <Exchange state={state} bodies={bodies} />
      </div>
    </div>
  )
}

/** Shows what happened at a moment that is no step of the story. */
function Events({ state: { run, cursor, moment } }: Pick<Props, 'state'>) {
  const { timeline, eventTimes, eventWeights } = run
  const time = run.moments[moment]!
  const here: number[] = []
  for (let event = firstAtLeast(eventTimes, time); eventTimes[event] === time; event++)
    if (eventWeights[event]! >= 1) here.push(event)
  here.sort((a, b) => eventWeights[b]! - eventWeights[a]!)
  return (
    <>
      {time !== cursor && <p class="dim">Before, at {shownTime(time)}:</p>}
      {here.slice(0, MAX_EVENTS).map(event => {
        const { host, text, kind } = timeline.events[event]!
        return (
          <p key={event}>
            {/* The text of a fault names its hosts. */}
            <b>{kind.startsWith('fault') ? 'Fault:' : host}</b> <Sentence text={text} />
          </p>
        )
      })}
      {here.length > MAX_EVENTS && <p class="dim">and {here.length - MAX_EVENTS} more</p>}
    </>
  )
}

interface Source {
  readonly source: string
  readonly note: string
}

/**
 * A step has only its own line. For an automatic commit, the end of a process, and between steps, it is the last line
 * that was reached.
 */
function sourceOf({ run, selected, cursor }: ExplorerState): Source | undefined {
  const { events } = run.timeline
  const step = run.data.story[selected]
  if (step?.source) return { source: step.source, note: '' }
  const own = events[step?.event ?? -1]
  if (step !== undefined && own?.kind !== 'stopped' && step.code !== 'committed') return undefined
  const last = events
    .slice(0, firstAtLeast(run.eventTimes, cursor + 1))
    .findLast(
      ({ source, host }) =>
        source !== null && host === (step?.code === 'committed' ? step.client : (own?.host ?? host)),
    )
  return last && { source: last.source!, note: `last call of ${last.host}, at ${shownTime(last.time)}` }
}

function Code({ run, source, note }: Source & { run: Run }) {
  const { file, line } = placeOf(source)
  const linesWithin = (context: number): FrameLine[] => frameOf(run.data.user?.code ?? {}, file, [line], context)
  const near = linesWithin(CONTEXT)
  const all = linesWithin(Infinity)
  return (
    <div class="code">
      <h3>
        {source} <span class="dim">{note}</span>
      </h3>
      <Frame lines={near} />
      {all.length > near.length && (
        <details>
          <summary>More of this file</summary>
          <Frame lines={all} />
        </details>
      )}
    </div>
  )
}

const Frame = ({ lines }: { lines: readonly FrameLine[] }) => (
  <code class="frame">
    {lines.map(({ number, isMarked, pieces }) => (
      <span key={number} class={isMarked ? 'marked' : ''} data-line={number}>
        <span>
          {pieces.map(([text, kind]) => (
            <span class={kind}>{text}</span>
          ))}
        </span>
      </span>
    ))}
  </code>
)

function Exchange({ state, bodies }: Props) {
  const { run, selected, shownMessages } = state
  const contents = run.data.details?.[selected]?.contents
  if (contents === undefined && shownMessages.length === 0) return null
  const messages = shownMessages.map(message => {
    // The text of a statement says more than the bytes of the database's protocol.
    const isOfDatabase = Object.values(DATABASES).some(({ title }) => messageName(run, message).startsWith(title))
    const body = contents && isOfDatabase ? '' : bodies.textOf(message, () => state.change({}))
    return (
      <div class="message" key={message} data-message={message}>
        <p>
          <b>{messageTitle(run, message)}</b>{' '}
          <span class="dim">
            <Sentence text={messageFate(run, message)} />
          </span>
        </p>
        {body !== '' && <pre>{body}</pre>}
      </div>
    )
  })
  return (
    <section class="exchange">
      {contents && <Texts {...contents} />}
      {messages.slice(0, 2)}
      {messages.length > 2 && (
        <details>
          <summary>Retries</summary>
          <div>{messages.slice(2)}</div>
        </details>
      )}
    </section>
  )
}
