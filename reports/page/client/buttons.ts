/** The entry point of the script of pages without a diagram, such as a campaign's page. */
import { listenToPageButtons } from './page-buttons.ts'

listenToPageButtons()
document.documentElement.dataset['ready'] = String(Math.round(performance.now()))
