/** Shows the events at the selected time, the message that triggered them, and their chain of causes. */
import { shownTime } from '../shown-time.ts'
import type { MessageBodies } from './bodies.ts'
import type { ExplorerState } from './explorer-state.ts'
import { messageFate, messageTitle } from './message-words.ts'
import { firstAtLeast } from '../search-sorted.ts'
import type { Run } from './run.ts'

const MAX_SHOWN = 3

export function Moment({ state, bodies }: { state: ExplorerState; bodies: MessageBodies }) {
  const { run } = state
  const time = run.moments[state.moment]!
  const here = eventsAt(run, time)
  const chosen = state.message
  const message =
    chosen >= 0 ? chosen : (here.map(event => run.timeline.events[event]!.message).find(one => one >= 0) ?? -1)
  const main = here[0]
  const isBetween = time !== state.cursor
  return (
    <div class="moment">
      <div class="now">
        <time>{shownTime(state.cursor)}</time>
        <div aria-live="polite">
          {isBetween && <p class="dim">Before, at {shownTime(time)}:</p>}
          <Happenings run={run} time={time} here={here} />
        </div>
      </div>
      <div class="ask">
        {main !== undefined && (
          <button
            aria-expanded={state.explained >= 0}
            onClick={() => state.change({ explained: state.explained >= 0 ? -1 : main })}
          >
            Why did this happen?
          </button>
        )}
        {message >= 0 && (
          <button
            aria-expanded={state.isMessageOpen}
            onClick={() => state.change({ isMessageOpen: !state.isMessageOpen })}
          >
            {chosen >= 0 ? messageTitle(run, message) : `On receiving ${messageTitle(run, message)}`}
          </button>
        )}
        <Legend />
      </div>
      {message >= 0 && state.isMessageOpen && <Message state={state} message={message} bodies={bodies} />}
      {state.explained >= 0 && <Causes state={state} event={state.explained} />}
    </div>
  )
}

/** Indices of the events at a time, the most important first. */
function eventsAt({ data, timeline, eventTimes, eventWeights }: Run, time: number): number[] {
  const here: number[] = []
  for (let event = firstAtLeast(eventTimes, time); eventTimes[event] === time; event++)
    if (eventWeights[event]! >= 1) here.push(event)
  const isOfFocus = (event: number): boolean => timeline.events[event]!.about.includes(data.focus?.partition ?? '')
  const rank = (event: number): number => eventWeights[event]! * 2 + Number(isOfFocus(event))
  return here.sort((a, b) => rank(b) - rank(a))
}

function Happenings({ run, time, here }: { run: Run; time: number; here: readonly number[] }) {
  const told = run.data.story.filter(step => step.time === time && (step.event === null || !here.includes(step.event)))
  const line = (host: string, text: string, isTold: boolean) => (
    <p class={isTold ? 'told' : ''} key={host + text}>
      <b>{host}</b> {text}
    </p>
  )
  return (
    <>
      {told.map(({ text }) => line('', text, true))}
      {here.slice(0, MAX_SHOWN).map(event => {
        const { host, text, kind } = run.timeline.events[event]!
        // The text of a fault names its hosts.
        return line(kind.startsWith('fault') ? 'fault' : host, text, run.eventWeights[event]! >= 3)
      })}
      {here.length > MAX_SHOWN && <p class="dim">and {here.length - MAX_SHOWN} more</p>}
    </>
  )
}

function Legend() {
  return (
    <span class="legend">
      <i class="led" /> led to it <i class="held" /> held back <b>×</b> lost <i class="fault" /> fault
    </span>
  )
}

function Message({ state, message, bodies }: { state: ExplorerState; message: number; bodies: MessageBodies }) {
  const text = bodies.textOf(message, () => state.change({}))
  return (
    <div class="message">
      <p>
        {messageTitle(state.run, message)} <span class="dim">{messageFate(state.run, message)}</span>
      </p>
      <pre tabIndex={0}>{text || 'Only the trace in the run folder holds this body.'}</pre>
    </div>
  )
}

function Causes({ state, event }: { state: ExplorerState; event: number }) {
  const { data, timeline } = state.run
  const chain = [event]
  for (let cause = data.causes[event]!; cause >= 0 && !chain.includes(cause); cause = data.causes[cause]!)
    chain.push(cause)
  return (
    <ol class="causes" aria-label="Causes back to the fault">
      {chain.map((index, place) => {
        const { time, host, text } = timeline.events[index]!
        const carrier = place === 0 ? -1 : data.carriers[chain[place - 1]!]!
        return (
          <li key={index}>
            {place > 0 && (
              <span class="dim">
                {carrier < 0 ? 'because, before that,' : `on receiving ${messageTitle(state.run, carrier)}, because`}
              </span>
            )}
            <a href={`#t=${time}`} aria-current={time === state.cursor ? 'step' : undefined}>
              <time>{shownTime(time)}</time> <b>{host}</b> {text}
            </a>
          </li>
        )
      })}
      {chain.length === 1 && <li class="dim">The host did it by itself.</li>}
    </ol>
  )
}
