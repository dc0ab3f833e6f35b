/** Tests the options of `trial check` and the smaller commands. */
// @module-tag long
import { CHECK_FORMS, OUTPUT_FORM, TOOL_FORMS } from './other-forms.ts'
import { testForms } from './test-forms.ts'

testForms([...CHECK_FORMS, ...TOOL_FORMS, OUTPUT_FORM])
