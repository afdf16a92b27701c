import type { Patch } from './patch.ts'
import type { MutantWorld } from './worlds.ts'

/** A deliberately broken variant of the product. */
export interface Mutant {
  /** What it does wrong: "a member that ...". */
  readonly name: string
  readonly patch: Patch
  /** Further changes, where several guards stand against one fault. */
  readonly also?: readonly Patch[]
  readonly world: MutantWorld
  /** Other findings do not count, if the variant breaks several rules. */
  readonly breaks?: RegExp
  /** One of so many seeds, from 1 on, finds it. */
  readonly seedsMax: number
}
