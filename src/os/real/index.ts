/**
 * os/real: Node's clock and randomness behind the interfaces of `base`.
 *
 * It is an entry point of its own, so that the client loads nothing that starts programs.
 */
export { realClock, realRandom, sha1 } from './real-deps.ts'
