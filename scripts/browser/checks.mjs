/** Which checks look at which pages. */
import { DIAGRAM, FAULTS, LOGS, PANELS } from './check-diagram.mjs'
import { GESTURES } from './check-gestures.mjs'
import { BARS } from './check-history.mjs'
import { KEY_LIST } from './check-keys.mjs'
import { LINKS } from './check-links.mjs'
import { ACCESS, LABELS, SILENCE } from './check-looks.mjs'
import { MOVING } from './check-moving.mjs'
import { COPYING, NARROW, OPERATIONS, PAGE } from './check-page.mjs'
import { KEYBOARD, UNITS, VALUES } from './check-small.mjs'
import '../run-typescript.mjs'

const { USER_CODE } = await import('./check-user-code.ts')
const { FIRST_SCREEN, OWN_FINDING, TABS } = await import('./check-first-screen.ts')
const { STEPS } = await import('./check-steps.ts')

const EVERY = [
  FIRST_SCREEN,
  STEPS,
  TABS,
  ...MOVING,
  KEY_LIST,
  ...GESTURES,
  BARS,
  ...DIAGRAM,
  ...LINKS,
  ...PAGE,
  NARROW,
  ...KEYBOARD,
  UNITS,
  SILENCE,
  ...LABELS,
  ...ACCESS,
]

/**
 * @param purpose a kind of page (`run`, `history`, `campaign`), `long`, `service`, `suite`,
 *   `own`, `looks`, `drawing` or `failure`
 */
export function checksOf(purpose) {
  if (purpose === 'failure') return [FIRST_SCREEN, STEPS, VALUES]
  if (purpose === 'own') return [FIRST_SCREEN, STEPS, TABS, OWN_FINDING, NARROW]
  if (purpose === 'drawing') return [...LABELS, FAULTS]
  if (purpose === 'looks') return [PANELS, COPYING, NARROW, VALUES, UNITS, ...LABELS, ACCESS[0], ACCESS[3]]
  if (purpose === 'service')
    return [FIRST_SCREEN, STEPS, TABS, USER_CODE, NARROW, ...KEYBOARD, UNITS, ...LABELS, ACCESS[0], ACCESS[3]]
  if (purpose === 'long') return [LOGS, OPERATIONS, ...LABELS]
  if (purpose === 'suite') return [FIRST_SCREEN, STEPS, ...KEYBOARD, UNITS]
  return EVERY.filter(({ kinds = ['run'] }) => kinds.includes(purpose))
}
