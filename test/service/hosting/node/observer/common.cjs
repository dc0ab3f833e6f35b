/** Tells what a CommonJS module learns about its place. */
exports.stack = new Error('loading').stack.split('\n').map(line => line.trim())
exports.module = [__filename, __dirname, module.id, module.paths, __filename in require.cache]
