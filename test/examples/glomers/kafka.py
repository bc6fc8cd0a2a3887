# Gossip Glomers 5a through 5c. Replace the starter's `handle` function with this code.

logs = {}
committed = {}


def owner(key):
    """Returns the ID of the node that stores the log for a key."""
    return node_ids[int(key) % len(node_ids)]


async def handle(message):
    body = message["body"]
    if message["src"] in node_ids:
        return reply(message, serve(body))
    keys = [body["key"]] if "key" in body else body.get("offsets", body.get("keys"))
    merged = {"type": body["type"] + "_ok"}
    if body["type"] in ("poll", "list_committed_offsets"):
        merged["msgs" if body["type"] == "poll" else "offsets"] = {}
    for node in {owner(key) for key in keys}:
        part = serve(body) if node == node_id else await rpc(node, body)
        for name in ("offset", "msgs", "offsets"):
            if isinstance(part.get(name), dict):
                merged[name].update(part[name])
            elif name in part:
                merged[name] = part[name]
    reply(message, merged)


def serve(body):
    """Handles a request for the keys that this node owns."""
    owned = [key for key in body.get("offsets", body.get("keys", [])) if owner(key) == node_id]
    if body["type"] == "send":
        entries = logs.setdefault(body["key"], [])
        entries.append([len(entries), body["msg"]])
        return {"type": "send_ok", "offset": len(entries) - 1}
    if body["type"] == "poll":
        return {"type": "poll_ok", "msgs": {key: logs.get(key, [])[body["offsets"][key] :] for key in owned}}
    if body["type"] == "commit_offsets":
        committed.update({key: body["offsets"][key] for key in owned})
        return {"type": "commit_offsets_ok"}
    return {"type": "list_committed_offsets_ok", "offsets": {k: committed[k] for k in owned if k in committed}}
