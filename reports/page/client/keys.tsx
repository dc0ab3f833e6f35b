/** Handles the keyboard shortcuts of the HTML report, and renders the dialog that lists them. */
import { isInView } from './keep-focus.ts'
import type { TimeView } from './time-view.ts'

const KEYS = [
  ['← →', 'previous or next event'],
  ['Shift ← →', 'previous or next step of the story'],
  ['Space', 'play or pause'],
  ['+ −', 'zoom in or out'],
  ['F', 'show the whole story'],
  ['/', 'search operations'],
] as const

export function listenToKeys(view: TimeView, showKeys: () => void): void {
  addEventListener('keydown', event => {
    const { key, shiftKey, target } = event
    const move = (by: 1 | -1) => () => (shiftKey ? view.storyStep(by) : view.step(by))
    const actions: Readonly<Record<string, () => void>> = {
      ArrowRight: move(1),
      ArrowLeft: move(-1),
      ' ': () => view.change({ isPlaying: !view.isPlaying }),
      '+': () => view.zoom(0.6),
      '=': () => view.zoom(0.6),
      '-': () => view.zoom(1.6),
      f: () => view.fit(),
      '/': () => {
        if (view.tab !== '') view.change({ tab: 'operations' })
        document.getElementById('find')?.focus()
      },
      '?': showKeys,
    }
    const act = actions[key.length === 1 ? key.toLowerCase() : key]
    // If a tab has the focus, the tab list has already handled the arrow keys.
    if (act === undefined || event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return
    if (target instanceof Element && target.closest(key === ' ' ? TAKES_SPACE : TAKES_KEYS) !== null) return
    if (scrollsInstead(event)) return
    event.preventDefault()
    act()
  })
}

/** Space scrolls the page while the diagram is out of view, and the arrows scroll a focused box that is too narrow. */
function scrollsInstead({ key, target }: KeyboardEvent): boolean {
  if (key === ' ') return !isInView(document.querySelector('.diagram')!)
  const box = key.startsWith('Arrow') && target instanceof Element ? target.closest('.picture') : null
  return box !== null && box.scrollWidth > box.clientWidth
}

/**
 * Elements that need the keys themselves while they have the focus, such as text fields. The slider does not need the
 * arrow keys: it shows the cursor, which they move anyway.
 */
const TAKES_KEYS = 'dialog, select, input:not([type=range], [type=checkbox])'
const TAKES_SPACE = `${TAKES_KEYS}, input, button, summary, a`

export function KeyList({ close }: { close: () => void }) {
  return (
    <dialog
      ref={dialog => dialog?.showModal()}
      aria-label="Keys"
      onClose={close}
      // A click beside the list closes it, too.
      onClick={event => event.target === event.currentTarget && event.currentTarget.close()}
    >
      <table>
        <tbody>
          {KEYS.map(([key, text]) => (
            <tr key={key}>
              <th scope="row">{key}</th>
              <td>{text}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {/* Unlike removing the dialog, closing it returns the focus. */}
      <button onClick={event => event.currentTarget.closest('dialog')!.close()}>Close</button>
    </dialog>
  )
}
