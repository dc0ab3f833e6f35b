/** The periods without activity after which a run takes its services to be done. */
import { msToUs } from '../../../base/time.ts'

/** This period is longer than clients wait between two attempts. */
export const QUIET_US = msToUs(8_000)
/** This period is longer than the interval of a job that runs every minute. */
export const LONG_QUIET_US = msToUs(65_000)
