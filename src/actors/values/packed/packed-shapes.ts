import { METADATA, toPropertyKey } from '../errors.ts';
import { SLOT_SIZE } from '../expansion.ts';
import { getPartType, measureProperties, type PackedParts, type Property } from './packed-parts.ts';
import { isArrayIndex } from '../properties.ts';

/*
 * Estimates the size of each kind of part in a packed value. Raising an estimate would reject
 * requests that deployed services accept.
 */

/** The types of typed arrays and `DataView`. The group is the number of bits in an element. */
const VIEW_TYPE = /^(?:[a-z]{3,7}(\d\d?)(?:Clamped)?Array|DataView)$/i;

/** The estimated size of one byte of binary data. */
const BYTE_SIZE = 4;

const HEX_DIGITS_PER_DIGIT = 1 / Math.log10(16);

/** What one part adds to the expanded value, not counting its members. All sizes are in characters. */
export interface Shape {
  type: string;
  /** The estimated size of each occurrence after the first, which is free because it is in the text. */
  repeatSize: number;
  /** The estimated size of the empty slots in the first occurrence of an array. */
  emptySize?: number;
  /** A lower bound on the length of the part's string or property names in JSON. */
  textLength?: number;
  /** Data that several parts can share, such as the buffer of a view. Each use after the first is a repeat. */
  source?: Shape;
  /** Present if the value counts as a level of nesting. The members of a map are its keys and values in turn. */
  members?: Property[];
  /** Members that JSON doesn't show, such as the properties of an error that have symbol keys. */
  hiddenMembers?: Property[];
}

/** Describes each part of a packed value once. */
export class ShapeReader {
  readonly #parts: PackedParts;
  readonly #shapes = new Map<unknown, Shape>();

  constructor(parts: PackedParts) {
    this.#parts = parts;
  }

  read(part: unknown): Shape {
    let shape = this.#shapes.get(part);
    if (!shape) this.#shapes.set(part, (shape = this.#describe(part)));
    return shape;
  }

  #describe(part: unknown): Shape {
    const parts = this.#parts;
    const type = getPartType(part);
    if (typeof part === 'string') {
      const repeatSize = getSizeBeyondSlot(part.length);
      return { type, repeatSize, textLength: repeatSize + countEscapeCharacters(part) };
    }
    const list = part as unknown[];
    switch (type) {
      case 'object':
      case 'null':
      case 'Entries':
        return describeObject(type, parts.read(part).properties);
      case 'array':
      case 'sparse':
        return this.#describeArray(part);
      case 'Named': {
        // The wrapper of a `Buffer` or a regular expression decodes to that value.
        const base = this.read(parts.readNamed(list)[0]);
        return base.type === 'view' || base.type === 'RegExp' ? base : this.#describeArray(part);
      }
      case 'Error':
        return this.#describeError(part);
      case 'Map': {
        const pairs = parts.readPairs(list, 1);
        const members = pairs.flatMap(([key, member]) => [parts.resolve(key), member]);
        const repeatSize = SLOT_SIZE * (1 + 3 * pairs.length);
        return { type, repeatSize, members: [...members.entries()] };
      }
      case 'Set': {
        const members = Array.from(new Set(list.slice(1)), (member) => parts.resolve(member));
        const repeatSize = SLOT_SIZE * (1 + members.length);
        return { type, repeatSize, members: [...members.entries()] };
      }
      case 'Object': {
        const primitive = parts.resolve(list[1]);
        if (typeof primitive !== 'string')
          return { type, repeatSize: SLOT_SIZE, members: [], hiddenMembers: [[0, primitive]] };
        // Each character of a boxed string is a property.
        return { type, repeatSize: SLOT_SIZE * primitive.length, source: this.read(primitive) };
      }
      case 'BigInt': {
        const digits = String(typeof list[1] === 'number' ? BigInt(list[1]) : list[1]);
        const hexLength = Math.floor((digits.length - 1) * HEX_DIGITS_PER_DIGIT) + 1;
        return { type, repeatSize: getSizeBeyondSlot(hexLength) };
      }
      case 'RegExp':
        return { type, repeatSize: SLOT_SIZE + `/${list[1]}/${list[2] ?? ''}`.length, members: [] };
      case 'URL':
      case 'URLSearchParams':
        return describeUrl(type, list[1]);
      default:
        return VIEW_TYPE.test(type)
          ? this.#describeView(type, list)
          : { type, repeatSize: SLOT_SIZE, members: [] };
    }
  }

  #describeArray(part: unknown): Shape {
    const { properties: members, length } = this.#parts.read(part);
    return {
      type: 'array',
      repeatSize: SLOT_SIZE * (1 + Math.max(length, members.length)),
      emptySize: SLOT_SIZE * Math.max(0, length - members.length),
      textLength: measureNames(members.filter(([key]) => isNamed(key))),
      members,
    };
  }

  #describeError(part: unknown): Shape {
    const parts = this.#parts;
    const { properties } = parts.read(part);
    const [, metadata] = properties.findLast(([key]) => key === METADATA) ?? [];
    const kinds = parts.readProperty(metadata, 'kinds');
    const isHidden = ([key]: Property) =>
      key === 'name' || key === 'message'
        ? parts.readProperty(kinds, key) === 'inherited'
        : kinds !== undefined && typeof toPropertyKey(String(key)) === 'symbol';
    const fields = properties.filter(([key]) => key !== METADATA);
    const members = fields.filter((field) => !isHidden(field));
    return { ...describeObject('Error', members), hiddenMembers: fields.filter(isHidden) };
  }

  /** A view is written as `[type, buffer]` or `[type, buffer, byteOffset, length]`. */
  #describeView(type: string, [, reference, byteOffset, length]: unknown[]): Shape {
    const buffer = this.#parts.resolve(reference);
    const [, base64] = Array.isArray(buffer) ? buffer : [];
    if (getPartType(buffer) !== 'ArrayBuffer' || typeof base64 !== 'string')
      throw new TypeError('Invalid buffer');
    const bytesPerElement = Number(VIEW_TYPE.exec(type)?.[1] ?? 8) / 8;
    const byteLength =
      length === undefined
        ? Buffer.byteLength(base64, 'base64') - toCount(byteOffset)
        : toCount(length) * bytesPerElement;
    return { type: 'view', repeatSize: BYTE_SIZE * toCount(byteLength), source: this.read(buffer) };
  }
}

const toCount = (value: unknown) => Math.max(0, Number(value) || 0);

/** A short string fits in the slot that holds it. */
const getSizeBeyondSlot = (length: number) => (length > SLOT_SIZE ? length : 0);

/** Returns how many characters JSON adds to a string, not counting its quotes. */
const countEscapeCharacters = (text: string) => JSON.stringify(text).length - text.length - 2;

const isNamed = (key: Property[0]) => typeof key === 'string' && !isArrayIndex(key);

const measureNames = (properties: readonly Property[]) =>
  properties.reduce((length, [key]) => length + JSON.stringify(key).length, 0);

const describeObject = (type: string, members: Property[]): Shape => ({
  type,
  repeatSize: SLOT_SIZE + measureProperties(members),
  textLength: measureNames(members),
  members,
});

/** Parsing can make a URL several times as long. It is slow, so only a URL that repeats is parsed. */
function describeUrl(type: 'URL' | 'URLSearchParams', init: unknown): Shape {
  let length: number | undefined;
  return {
    type,
    get repeatSize() {
      return SLOT_SIZE + (length ??= String(new globalThis[type](init as string)).length);
    },
    members: [],
  };
}
