// Gossip Glomers 5a through 5c. Replace the starter's `handle` function with this code.

var logs = map[string][]any{}
var committed = map[string]any{}

// owner returns the ID of the node that stores the log for a key.
func (n *Node) owner(key string) string {
	return n.ids[int(key[len(key)-1])%len(n.ids)].(string)
}

func (n *Node) handle(message Message) {
	body := message.Body
	if message.Src[0] == 'n' { // The request was forwarded by a node, possibly this one.
		n.reply(message, n.serve(body))
		return
	}
	owners := map[string]bool{}
	for _, key := range getKeys(body) {
		owners[n.owner(key)] = true
	}
	merged := Body{"type": body["type"].(string) + "_ok"}
	if body["type"] == "poll" {
		merged["msgs"] = map[string]any{}
	} else if body["type"] == "list_committed_offsets" {
		merged["offsets"] = map[string]any{}
	}
	for node := range owners {
		request := Body{}
		for name, value := range body {
			request[name] = value
		}
		for name, value := range n.rpc(node, request) {
			if part, isMap := value.(map[string]any); isMap {
				for key, result := range part {
					merged[name].(map[string]any)[key] = result
				}
			} else if name == "offset" {
				merged[name] = value
			}
		}
	}
	n.reply(message, merged)
}

func getKeys(body Body) []string {
	keys := []string{}
	if key, hasKey := body["key"].(string); hasKey {
		keys = append(keys, key)
	}
	offsets, _ := body["offsets"].(map[string]any)
	for key := range offsets {
		keys = append(keys, key)
	}
	list, _ := body["keys"].([]any)
	for _, key := range list {
		keys = append(keys, key.(string))
	}
	return keys
}

// serve handles a request for the keys that this node owns.
func (n *Node) serve(body Body) Body {
	n.mu.Lock()
	defer n.mu.Unlock()
	messages, offsets := Body{}, Body{}
	requested, _ := body["offsets"].(map[string]any)
	for _, key := range getKeys(body) {
		if n.owner(key) != n.id {
			continue
		}
		switch body["type"] {
		case "send":
			offset := len(logs[key])
			logs[key] = append(logs[key], []any{offset, body["msg"]})
			return Body{"type": "send_ok", "offset": offset}
		case "poll":
			from := int(requested[key].(float64))
			if from < len(logs[key]) {
				messages[key] = logs[key][from:]
			}
		case "commit_offsets":
			committed[key] = requested[key]
		case "list_committed_offsets":
			if offset, isKnown := committed[key]; isKnown {
				offsets[key] = offset
			}
		}
	}
	response := Body{"type": body["type"].(string) + "_ok"}
	if body["type"] == "poll" {
		response["msgs"] = messages
	} else if body["type"] == "list_committed_offsets" {
		response["offsets"] = offsets
	}
	return response
}
