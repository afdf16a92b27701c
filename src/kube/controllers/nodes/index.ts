/**
 * The controllers that look after nodes, and after the pods of nodes that fail or go away.
 *
 * - lifecycle.ts: notices a silent node (heartbeat.ts), and taints nodes by their conditions
 *   (condition-taints.ts) and for eviction (eviction-pace.ts).
 * - taint-eviction.ts: deletes pods that do not tolerate a `NoExecute` taint any longer.
 * - pod-cidrs.ts: gives each node a range of pod addresses.
 * - pod-garbage.ts: deletes pods that no node will finish, and surplus finished ones.
 */
import type { Controller } from '../../client/runner/controller.ts'
import { nodeLifecycle } from './lifecycle.ts'
import { podCidrs } from './pod-cidrs.ts'
import { podGarbage } from './pod-garbage.ts'
import { taintEviction } from './taint-eviction.ts'

/** The controllers of this folder. */
export const NODES_CONTROLLERS: readonly Controller[] = [
  nodeLifecycle,
  taintEviction,
  podCidrs,
  podGarbage,
]
