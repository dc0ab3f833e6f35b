/** The anomaly of a user's check that returns false or fails an assertion. Its evidence has `place` and `diff`. */
export const CHECK_FAILED = 'check-failed'
