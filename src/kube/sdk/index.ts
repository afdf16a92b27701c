/**
 * kube/sdk: the entry point of `import ... from 'keelson/kube'`.
 *
 * It exports what the built-in controllers are written with: the kinds, the typed client and
 * `defineController`. `connect.ts` and `start-controllers.ts` run them on Node, from a kubeconfig,
 * against any Kubernetes. Every name here is public, and
 * docs/cluster/reference/operator-library.md lists it.
 */
/// <reference types="node" preserve="true" />
export type { Log } from '../../base/index.ts'
export { conditionOf, isTrue, withCondition } from '../api/objects/conditions.ts'
export { controllerOf, controllerReference } from '../api/objects/owners.ts'
export { isDeleting, keyOf } from '../api/objects/resource.ts'
export type {
  Draft,
  KubeObject,
  NamespacedMeta,
  ObjectName,
  Resource,
  StoredMeta,
} from '../api/objects/resource.ts'
export { ApiRefusal } from '../client/api-client.ts'
export { normal, warning } from '../client/event-recorder.ts'
export { hasStatus, type KubeClient } from '../client/kube-client.ts'
export { defineController, watch } from '../client/runner/controller.ts'
export type { Controller, ObjectContext, PlanFor } from '../client/runner/controller.ts'
export { create, patch, remove, task, update, type Write } from '../client/runner/writes.ts'
export { connectKube, type KubeOptions } from './connect.ts'
export * from './kinds.ts'
export {
  startControllers,
  type ControllerOptions,
  type RunningControllers,
} from './start-controllers.ts'
