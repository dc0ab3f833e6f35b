/** Tests the options of `trial client`. */
// @module-tag long
import { REPLAY_FORMS } from './replay-forms.ts'
import { testForms } from './test-forms.ts'

testForms(REPLAY_FORMS.filter(({ command }) => command === 'client'))
