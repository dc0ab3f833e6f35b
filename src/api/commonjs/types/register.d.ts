/** `kafka-trial/register` has no exports. */
export {}
