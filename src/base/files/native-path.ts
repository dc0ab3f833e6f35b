/** Questions about paths of the real file system, whose separator is a backslash on Windows. */

/** A drive, or a share in the network. */
const WINDOWS_ROOT = /^(?:[A-Za-z]:|\\\\)/

/** For comparisons with paths that are written with slashes. Elsewhere than on Windows, a name may hold a backslash. */
export const withSlashes = (path: string): string => (WINDOWS_ROOT.test(path) ? path.replaceAll('\\', '/') : path)

/** True for the files and folders of installed packages. */
export const isInPackages = (path: string): boolean => withSlashes(path).includes('/node_modules/')
