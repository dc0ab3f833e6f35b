/** Installs the virtual clocks before any other module can copy the real ones. */
export default { test: { setupFiles: ['kafka-trial/register'] } }
