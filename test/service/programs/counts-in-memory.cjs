// Hands out numbers from a counter that a new process starts again.
module.exports = async function open() {
  let last = 0
  return async () => ++last
}
