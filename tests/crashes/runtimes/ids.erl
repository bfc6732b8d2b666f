%% SPDX-License-Identifier: Apache-2.0
%% Unique ids over HTTP. HABIT says how its other process ends.
-module(ids).
-export([main/0]).

main() ->
    {ok, Listener} = gen_tcp:listen(8080, [binary, {packet, http_bin}, {active, false},
                                           {reuseaddr, true}]),
    proc_lib:spawn(fun() -> timer:sleep(2000), work(os:getenv("HABIT")) end),
    accept(Listener).

work("correct") -> os:cmd("sleep 0.5; exit 1"), exit(peer_has_left);
work("exits") -> halt(3);
work("fails") -> {ok, _} = file:read_file("/closed").

accept(Listener) ->
    {ok, Socket} = gen_tcp:accept(Listener),
    spawn(fun() -> serve(Socket) end),
    accept(Listener).

serve(Socket) ->
    case gen_tcp:recv(Socket, 0) of
        {ok, http_eoh} ->
            Body = io_lib:format("{\"value\": ~b}", [rand:uniform(1 bsl 52)]),
            gen_tcp:send(Socket, io_lib:format("HTTP/1.1 200 OK\r\nContent-Length: ~b\r\n\r\n~s",
                                               [iolist_size(Body), Body])),
            serve(Socket);
        {ok, _} -> serve(Socket);
        _ -> gen_tcp:close(Socket)
    end.
