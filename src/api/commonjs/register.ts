/** What `register.cjs` needs to replace the globals of a test's realm, without loading the rest of the package. */
export { registerGlobals } from '../../../workloads/user/globals/replace-globals.ts'
