-- The processor gets no data of an upgrade, so a client could claim one to get an unprocessed response.
function envoy_on_response(handle)
  local headers = handle:headers()
  if headers:get(":status") == "101" then
    return
  end
  headers:replace("content-length", "0")
  for chunk in handle:bodyChunks() do
    chunk:setBytes("")
  end
end
