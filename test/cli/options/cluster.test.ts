/** Tests the options of `trial serve`, `trial guarantees` and `trial selftest`. */
// @module-tag long
import { CLUSTER_FORMS } from './cluster-forms.ts'
import { testForms } from './test-forms.ts'

testForms(CLUSTER_FORMS)
