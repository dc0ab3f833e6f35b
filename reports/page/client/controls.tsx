/** Buttons and slider above a diagram. */
import type { ComponentChildren } from 'preact'
import { lastAtMost } from '../search-sorted.ts'
import type { TimeView } from './time-view.ts'

const ICONS = {
  storyBack: 'M3 3v10M13 3L6 8l7 5z',
  back: 'M11 3L4 8l7 5z',
  play: 'M4 2l9 6-9 6z',
  pause: 'M4 3h3v10H4zM9 3h3v10H9z',
  next: 'M5 3l7 5-7 5z',
  storyNext: 'M13 3v10M3 3l7 5-7 5z',
}

interface ControlsProps {
  readonly view: TimeView
  readonly showKeys: () => void
  readonly children?: ComponentChildren
}

export function Controls({ view, showKeys, children }: ControlsProps) {
  const { isPlaying } = view
  const actions: readonly (readonly [icon: keyof typeof ICONS, label: string, act: () => void])[] = [
    ['storyBack', 'Previous step (Shift ←)', () => view.storyStep(-1)],
    ['back', 'Previous event (←)', () => view.step(-1)],
    isPlaying
      ? ['pause', 'Pause (Space)', () => view.change({ isPlaying: false })]
      : ['play', 'Play (Space)', () => view.change({ isPlaying: true })],
    ['next', 'Next event (→)', () => view.step(1)],
    ['storyNext', 'Next step (Shift →)', () => view.storyStep(1)],
  ]
  return (
    <div class="controls">
      <div class="transport">
        {actions.map(([icon, label, act], place) => (
          <button class={icon} title={label} key={place} onClick={act}>
            <svg viewBox="0 0 16 16" aria-hidden="true">
              <path d={ICONS[icon]} />
            </svg>
          </button>
        ))}
      </div>
      <Slider view={view} />
      <details class="filters" onKeyDown={closeOnEscape}>
        <summary>Show</summary>
        <div>
          <label>
            <input
              type="checkbox"
              checked={view.isToScale}
              onChange={event => view.change({ isToScale: event.currentTarget.checked })}
            />
            to scale
          </label>
          {children}
        </div>
      </details>
      <Zoom view={view} showKeys={showKeys} />
    </div>
  )
}

function closeOnEscape({ key, currentTarget }: KeyboardEvent): void {
  if (key !== 'Escape') return
  const menu = currentTarget as HTMLDetailsElement
  menu.open = false
  menu.querySelector('summary')!.focus()
}

function Slider({ view }: { view: TimeView }) {
  const { moments, storyTimes } = view.times
  const last = Math.max(1, moments.length - 1)
  const moment = view.moment
  return (
    <>
      <div class="slider">
        <div class="ticks" aria-hidden="true">
          {Array.from(storyTimes, time => (
            <i key={time} style={{ left: `${(lastAtMost(moments, time) / last) * 100}%` }} />
          ))}
        </div>
        <input
          type="range"
          aria-label="Moment"
          aria-valuetext={`event ${moment + 1} of ${moments.length}, ${view.shown(view.cursor)}`}
          min={0}
          max={moments.length - 1}
          value={moment}
          onInput={event => view.go(moments[Number(event.currentTarget.value)]!)}
        />
      </div>
      <span class="dim count">{view.shown(view.cursor)}</span>
    </>
  )
}

function Zoom({ view, showKeys }: ControlsProps) {
  const actions: readonly (readonly [sign: string, label: string, act: () => void])[] = [
    ['−', 'Zoom out (−)', () => view.zoom(1.6)],
    ['+', 'Zoom in (+)', () => view.zoom(0.6)],
    ['fit', 'Fit the story (F)', () => view.fit()],
    ['?', 'Keys (?)', showKeys],
  ]
  return (
    <span class="zoom">
      {actions.map(([sign, label, act]) => (
        <button key={sign} title={label} aria-label={label} onClick={act}>
          {sign}
        </button>
      ))}
    </span>
  )
}
