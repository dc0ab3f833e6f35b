/** A module whose only operation calls an outside host. */
export default () => async () => (await fetch('http://status.example/ping', { method: 'POST' })).status
