/** The entry point of the script of pages without a diagram, such as that of a campaign. */
import { listenToPageButtons } from './page-buttons.ts'

listenToPageButtons()
document.documentElement.dataset['ready'] = String(Math.round(performance.now()))
