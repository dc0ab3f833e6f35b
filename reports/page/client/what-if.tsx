/** Compares the failing run side by side with runs that each omit one fault or operation. */
import { Component } from 'preact'
import type { AlignedEvent, Variant, WhatIf } from '../page-data.ts'
import { foldEvents } from '../sections/fold-events.ts'
import { shownTime } from '../shown-time.ts'
import { endingOf, isInBoth } from '../variants.ts'
import { Sentence } from './sentence.tsx'
import type { TimeView } from './time-view.ts'

interface Props {
  readonly whatIf: WhatIf
  readonly view: TimeView
}

interface State {
  /** The stretches of equal events (see `foldEvents`) that the reader has unfolded, each with the index of its run. */
  readonly open: readonly string[]
}

export class WhatIfRuns extends Component<Props, State> {
  override state: State = { open: [] }

  render() {
    const { whatIf, view } = this.props
    const { variants, nearest } = whatIf
    const { open } = this.state
    const { without = 0 } = view
    const chosen = variants[without - 1] === undefined ? (nearest ?? 0) : without - 1
    const { events } = variants[chosen]!
    return (
      <div class="what-if">
        <fieldset>
          <legend>Switch off</legend>
          {variants.map((variant, index) => (
            <Switch
              key={index}
              variant={variant}
              isChosen={index === chosen}
              choose={() => view.change({ without: index + 1 })}
            />
          ))}
        </fieldset>
        <table class="side-by-side">
          <thead>
            <tr>
              <th scope="col">The failing run</th>
              <th scope="col">The run without it</th>
            </tr>
          </thead>
          <tbody>
            {foldEvents(events).map((stretch, index) =>
              stretch.length === 1 || open.includes(`${chosen} ${index}`) ? (
                stretch.map((event, place) => <EventRow key={`${index} ${place}`} event={event} />)
              ) : (
                <tr class="folded" key={index}>
                  <td colSpan={2}>
                    <button onClick={() => this.setState({ open: [...open, `${chosen} ${index}`] })}>
                      {stretch.length} events are the same
                    </button>
                  </td>
                </tr>
              ),
            )}
          </tbody>
        </table>
      </div>
    )
  }
}

function Switch({ variant, isChosen, choose }: { variant: Variant; isChosen: boolean; choose: () => void }) {
  const { without, kind } = variant
  const [colour, words] = endingOf(variant)
  return (
    <label class={isChosen ? 'chosen' : ''}>
      <input type="radio" name="without" checked={isChosen} onChange={choose} />
      <span>
        <span class="dim">{kind}</span> <Sentence text={without} />
      </span>
      <span class={`pill ${colour}`}>{words}</span>
    </label>
  )
}

function EventRow({ event }: { event: AlignedEvent }) {
  const { failing, other, host, text, weight } = event
  const words = (
    <>
      {host !== '' && <b>{host}</b>} <Sentence text={text} />
    </>
  )
  return (
    <tr class={isInBoth(event) ? 'same' : weight >= 2 ? 'key' : ''}>
      <td class={failing !== null && other === null ? 'only-failing' : ''}>
        {failing !== null && (
          <>
            <a href={`#t=${failing}`}>{shownTime(failing)}</a> {words}
          </>
        )}
      </td>
      <td class={other !== null && failing === null ? 'only-other' : ''}>
        {other !== null && (
          <>
            <time>{shownTime(other)}</time> {words}
          </>
        )}
      </td>
    </tr>
  )
}
