import type { SimVolumeDisk } from './volume-sim-judge.ts'
import type { SimNodeVolume, VolumeSimEnvironment } from './sim-node-volume.ts'
import { VolumeSimNode } from './volume-sim-node.ts'

/** A machine of a storm, which is about a single volume. */
export class SingleVolumeSimNode extends VolumeSimNode {
  readonly volume: SimNodeVolume

  constructor(cluster: VolumeSimEnvironment, name: string, handle: string) {
    super(cluster, name)
    this.volume = this.volumeOf(handle)
  }

  get disk(): SimVolumeDisk {
    return this.volume.disk
  }

  get isPodRunning(): boolean {
    return this.volume.isPodRunning
  }
}
