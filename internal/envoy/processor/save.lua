-- Runs on the client's side of a processor.
local state = "aether.processor"

function envoy_on_request(handle)
  handle:streamInfo():dynamicMetadata():set(state, "method", handle:headers():get(":method"))
end

-- Envoy sends the body that a processor adds to a response which cannot have one. A load balancer in front would take
-- that body for the response to another client's request.
local function forbids_body(method, status)
  return method == "HEAD" or status == "204" or status == "304"
end

function envoy_on_response(handle)
  local saved = handle:streamInfo():dynamicMetadata():get(state)
  if not saved then
    return
  end
  local headers = handle:headers()
  headers:remove(":method")
  -- No size limit applies to the body of a streamed_immediate_response.
  local streamed = not saved.forwarded and not headers:get("content-length")
  if streamed or forbids_body(saved.method, headers:get(":status")) then
    for chunk in handle:bodyChunks() do
      chunk:setBytes("")
    end
  end
end
