/**
 * local-volumes/node: what a node does for one volume, as a pure state machine.
 *
 * Events go into `stepNode`, and actions come out. Nothing there waits, reads a clock or does I/O.
 * `state.ts` has the phases and their invariants, and `primary.ts`, `replica.ts` and `leaving.ts`
 * their steps. `VolumeStateMachineRunner` carries the actions out through interfaces that the
 * simulator implements too, and `NodeVolumeRunnerManager` gives it the real disk and network.
 *
 * A node never lets pods run past the last promise of its replica, never deletes files or a copy
 * before the API has stored that it gives them up, and changes nothing on its disk while the store
 * may be older than that disk.
 */
export {
  notNamed,
  problemText,
  VolumeStateMachineRunner,
  type VolumeRunnerDeps,
} from './volume-state-machine-runner.ts'
