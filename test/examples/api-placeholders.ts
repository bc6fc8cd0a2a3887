// The names that examples in the API reference use for the reader's own code.
import type { Hono } from 'hono';
import type { EventOf, NodeTypes, View } from 'maelstate';
import { defineProtocol, Json, request as defineRequest } from 'maelstate';
import type { Served } from 'maelstate/service';
import type { Checker } from 'maelstate/workload';
import type { AnyStateMachine } from 'xstate';

export const protocol = defineProtocol({ read: defineRequest({}, { value: Json }) });

export interface Context {
  value: Json;
  known: Json[];
  request: EventOf<typeof protocol, 'read'>;
}

export declare const types: NodeTypes<typeof protocol, Context>;
export declare const view: View<Context>;
export declare const createGossipMachine: (interval: number) => AnyStateMachine;
export declare const PingChecker: new () => Checker;

export declare const echo: typeof import('../../machines/echo/echo.ts').default;
export declare const locks: typeof import('../../machines/locks/locks.ts').default;
export declare const order: typeof import('./order.ts').default;
export declare const warehouse: AnyStateMachine;
export declare const machine: AnyStateMachine;
export declare const node: AnyStateMachine;

export declare const serve: typeof import('maelstate/service').serve;
export declare const app: Hono;
export declare const orders: Served;
export declare const request: Request;
export declare const user: string;
