/** Tests the options of `trial run`. */
// @module-tag long
import { RUN_FORMS } from './run-forms.ts'
import { testForms } from './test-forms.ts'

testForms(RUN_FORMS)
