import { RpcError } from '../node/api/rpc-error.ts';
import { UnreadableLogError } from '../node/storage/format.ts';
import { InvalidExportError, UsageError } from '../node/wire/usage-error.ts';
import { DeniedActorsError } from '../service/client/transports/client-transport.ts';
import { RejectedWriteError } from './host/environment/actor-writer.ts';
import { MachineError } from './host/commands/machine-error.ts';
import { RequestTooLargeError } from './messaging/service-registry.ts';
import { MigrationMismatchError } from './migration/versions/machine-change.ts';
import { EvictedKeyError } from './requests/errors.ts';
import { MigrationBlockedError } from './system/restore.ts';
import { registerErrorPrototype, registerExportedErrors } from './values/error-classes.ts';
import { ValueError } from './values/properties.ts';

/** Registers the package's error classes that an actor can store, so that restoring them needs no heap scan. */
export function registerOwnErrors(): void {
  registerExportedErrors({ RpcError });
  // These don't count as exported, so they don't compete with a module's class of the same name.
  for (const { prototype } of [
    DeniedActorsError,
    EvictedKeyError,
    InvalidExportError,
    MachineError,
    MigrationBlockedError,
    MigrationMismatchError,
    RejectedWriteError,
    RequestTooLargeError,
    UnreadableLogError,
    UsageError,
    ValueError,
  ])
    registerErrorPrototype(prototype);
}
