/** This entry has no exports. */
export {}
