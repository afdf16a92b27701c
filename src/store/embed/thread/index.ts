/**
 * embed/thread: the worker thread of an embedded member.
 *
 * It turns the program's flags into a member, serves the program's client, and reports the member's
 * log and its end. It must never wait for the program, whose thread may be busy.
 */
export { runEmbeddedMember } from './run-embedded-member.ts'
