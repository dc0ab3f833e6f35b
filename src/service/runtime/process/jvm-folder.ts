/** Provides the temporary folder for files that speed up the starts of JVMs. It lasts as long as the harness. */
import { Processes } from '../../../backend/processes/process-group.ts'

let keeper: Promise<Processes> | undefined

export const jvmFolderKeeper = (): Promise<Processes> => (keeper ??= Processes.open().then(opened => opened.unref()))
