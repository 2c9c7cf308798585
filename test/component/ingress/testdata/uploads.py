"""A Django application that answers with the size of each request body."""

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import HttpRequest, HttpResponse
from django.urls import path

settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"])


def size(request: HttpRequest) -> HttpResponse:
    return HttpResponse(str(len(request.body)))


def deny(request: HttpRequest) -> HttpResponse:
    return HttpResponse(status=401)


urlpatterns = [path("", size), path("deny", deny)]
application = get_wsgi_application()
